#include "events/domain/entry_label.h"

#include <algorithm>
#include <set>
#include <string>

#include "events/base/ascii.h"
#include "events/domain/settings.h"

namespace skein::route {
namespace {

constexpr const char* kEntrySinceUpgrade = "upgraded";

const Label* entry_label_of(const NodeSpec& node) {
  const auto label = std::ranges::find(node.labels(), kEntryLabel, &Label::key);
  return label == node.labels().end() ? nullptr : &*label;
}

}  // namespace

std::optional<bool> switch_in(std::string_view value) {
  const std::string word = lower_case(value);
  if (std::set<std::string>{"true", "yes", "on", "1"}.contains(word)) return true;
  if (std::set<std::string>{"false", "no", "off", "0"}.contains(word)) return false;
  return std::nullopt;
}

bool has_entry_label(const NodeSpec& node) {
  const Label* label = entry_label_of(node);
  return label != nullptr && switch_in(label->value()).value_or(label->value().empty());
}

EntryRule entry_rule(const ClusterSpec& cluster, bool any_has_label) {
  if (settings::is_on(cluster, settings::kHttpManagersOnly)) return EntryRule::managers;
  return any_has_label ? EntryRule::none : EntryRule::all;
}

bool is_entry_node(const Node& node, EntryRule rule) {
  if (const Label* label = entry_label_of(node.spec()))
    return label->value() == kEntrySinceUpgrade || has_entry_label(node.spec());
  return rule == EntryRule::all || (rule == EntryRule::managers && node.role() == MANAGER);
}

std::optional<NodeSpec> labelled_for_upgrade(const Node& node, EntryRule rule) {
  const bool is_entry = is_entry_node(node, rule);
  if (is_entry == is_entry_node(node, EntryRule::managers)) return std::nullopt;
  NodeSpec spec = node.spec();
  Label& label = *spec.add_labels();
  label.set_key(std::string{kEntryLabel});
  label.set_value(is_entry ? kEntrySinceUpgrade : "false");
  std::ranges::sort(spec.mutable_labels()->pointer_begin(), spec.mutable_labels()->pointer_end(), {}, &Label::key);
  return spec;
}

}  // namespace skein::route
