#include "netmesh/plan/rules/rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/base/result.h"

namespace skein::mesh {
namespace {

using Elements = std::map<std::string, std::string>;

template <class Map>
const typename Map::mapped_type& at_or_empty(const Map& map, const std::string& key) {
  static const typename Map::mapped_type empty{};
  const auto found = map.find(key);
  return found == map.end() ? empty : found->second;
}

class Edits {
 public:
  Edits(const RuleSet& wanted, const RuleSet& seen) : wanted_{wanted}, seen_{seen} {}

  std::vector<RuleEdit> difference() {
    add_chains();
    for (const auto& [set, elements] : seen_.elements) drop_elements(set, elements, at_or_empty(wanted_.elements, set));
    for (const auto& [set, elements] : wanted_.elements) add_elements(set, elements, at_or_empty(seen_.elements, set));
    drop_chains();
    return std::move(edits_);
  }

 private:
  void add(RuleEditKind kind, const std::string& name) { edits_.push_back({kind, name, {}, {}, {}, {}}); }
  void fill(const std::string& name, const std::vector<std::string>& rules) {
    edits_.push_back({RuleEditKind::fill_chain, name, {}, rules, {}, {}});
  }

  // Creating all chains before filling any lets rules name each other.
  void add_chains() {
    for (const auto& [name, rules] : wanted_.chains) {
      if (!seen_.chains.contains(name)) add(RuleEditKind::add_chain, name);
    }
    for (const auto& [name, rules] : wanted_.chains) {
      if (at_or_empty(seen_.chains, name) != rules) fill(name, rules);
    }
  }

  void drop_elements(const std::string& set, const Elements& have, const Elements& want) {
    for (const auto& [key, value] : have) {
      const auto same = want.find(key);
      const bool right = same != want.end() && same->second == value;
      if (!right) edits_.push_back({RuleEditKind::drop_element, set, {}, {}, key, {}});
    }
  }

  void add_elements(const std::string& set, const Elements& want, const Elements& have) {
    for (const auto& [key, value] : want) {
      const auto same = have.find(key);
      const bool right = same != have.end() && same->second == value;
      if (!right) edits_.push_back({RuleEditKind::add_element, set, {}, {}, key, value});
    }
  }

  // A chain that others still name cannot be deleted, so strangers are emptied first, all of them.
  void drop_chains() {
    for (const auto& [name, rules] : seen_.chains) {
      if (!wanted_.chains.contains(name) && !rules.empty()) fill(name, {});
    }
    for (const auto& [name, rules] : seen_.chains) {
      if (!wanted_.chains.contains(name)) add(RuleEditKind::drop_chain, name);
    }
  }

  const RuleSet& wanted_;
  const RuleSet& seen_;
  std::vector<RuleEdit> edits_;
};

std::vector<RuleEdit> rebuilt(const RuleSet& wanted, const RuleSet& seen) {
  std::vector<RuleEdit> edits;
  if (seen != RuleSet{}) edits.push_back({RuleEditKind::drop_table, {}, {}, {}, {}, {}});
  if (wanted == RuleSet{}) return edits;
  edits.push_back({RuleEditKind::add_table, {}, {}, {}, {}, {}});
  RuleSet fresh;
  for (const auto& [name, definition] : wanted.frame) {
    edits.push_back({RuleEditKind::add_frame, name, definition, {}, {}, {}});
    if (wanted.chains.contains(name)) fresh.chains[name];
  }
  for (RuleEdit& edit : Edits{wanted, fresh}.difference()) edits.push_back(std::move(edit));
  return edits;
}

// JSON without its signs: {"concat":[6,8080]} reads "6 8080".
std::string plain(const std::string& encoded) {
  std::string out;
  for (const char c : encoded) {
    const bool sign = std::string_view{"{}[]\":,"}.find(c) != std::string_view::npos;
    if (!sign) {
      out += c;
    } else if (!out.empty() && out.back() != ' ') {
      out += ' ';
    }
  }
  if (!out.empty() && out.back() == ' ') out.pop_back();
  for (const char* word : {"concat ", "goto target ", "goto "}) {
    if (const auto at = out.find(word); at != std::string::npos) out.erase(at, std::string_view{word}.size());
  }
  return out;
}

}  // namespace

std::vector<RuleEdit> rule_edits(const RuleSet& wanted, const RuleSet& seen) {
  if (wanted.frame != seen.frame) return rebuilt(wanted, seen);
  return Edits{wanted, seen}.difference();
}

void apply_edit(const RuleEdit& edit, RuleSet& rules) {
  switch (edit.kind) {
    case RuleEditKind::drop_table:
      rules = {};
      break;
    case RuleEditKind::add_table:
      break;
    case RuleEditKind::add_frame:
      rules.frame[edit.name] = edit.definition;
      if (edit.definition.starts_with(R"({"chain")")) rules.chains[edit.name];
      break;
    case RuleEditKind::add_chain:
    case RuleEditKind::fill_chain:
      rules.chains[edit.name] = edit.rules;
      break;
    case RuleEditKind::add_element:
      rules.elements[edit.name][edit.key] = edit.value;
      break;
    case RuleEditKind::drop_element:
      rules.elements[edit.name].erase(edit.key);
      break;
    case RuleEditKind::drop_chain:
      rules.chains.erase(edit.name);
      break;
  }
}

std::string text(const RuleEdit& edit) {
  switch (edit.kind) {
    case RuleEditKind::drop_table:
      return "drop table";
    case RuleEditKind::add_table:
      return "add table";
    case RuleEditKind::add_frame:
      return "add " + edit.name;
    case RuleEditKind::add_chain:
      return "add chain " + edit.name;
    case RuleEditKind::fill_chain:
      return fmt::format("fill chain {} with {} rules", edit.name, edit.rules.size());
    case RuleEditKind::add_element:
      return fmt::format("add {} to {}{}{}", plain(edit.key), edit.name, edit.value.empty() ? "" : " as ",
                         plain(edit.value));
    case RuleEditKind::drop_element:
      return fmt::format("drop {} from {}", plain(edit.key), edit.name);
    case RuleEditKind::drop_chain:
      return "drop chain " + edit.name;
  }
  CHECK(false, "unknown rule edit");
}

}  // namespace skein::mesh
