#include "events/domain/spec/spec_changes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "events/base/check.h"
#include "events/domain/erased_values.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/settings.h"
#include "events/domain/spec/spec_defaults.h"
#include "events/domain/spec/spec_fields.h"

namespace skein {
namespace spec_fields {
namespace {

using FieldPath = std::vector<const Field*>;
using SpecCopy = std::unique_ptr<google::protobuf::Message>;

std::string dotted(const std::string& prefix, const std::string& name) {
  return prefix.empty() || name.empty() ? prefix + name : prefix + "." + name;
}

// ---- restarts ------------------------------------------------------------------------------------------------------

FieldChange::Restarts restarts_between(const ServiceSpec& before, const ServiceSpec& after) {
  SpecVersion born_with;
  *born_with.mutable_spec() = before;
  Service now;
  *now.mutable_spec() = after;
  now.set_spec_version(1);
  if (service::is_job(after) || !tasks_dirty(born_with, now)) return FieldChange::NONE;
  return only_placement_differs(born_with, now) ? FieldChange::MISPLACED : FieldChange::ALL;
}

// If only the field at `path` took its new value. All but the last field of the path are singular messages.
FieldChange::Restarts restarts_by(const FieldPath& path, ServiceSpec before, ServiceSpec after) {
  if (service::is_job(after)) return FieldChange::NONE;
  if (service::is_job(before)) before.clear_mode();  // of a service that was created again in another mode
  google::protobuf::Message* into = &before;
  google::protobuf::Message* from = &after;
  for (std::size_t i = 0; i + 1 < path.size(); ++i) {
    into = into->GetReflection()->MutableMessage(into, path[i]);
    from = from->GetReflection()->MutableMessage(from, path[i]);
  }
  const ServiceSpec unchanged = before;
  into->GetReflection()->SwapFields(into, from, {path.back()});
  return restarts_between(unchanged, before);
}

// Finds the fields that restart more tasks than the differing values do.
struct FormSearch {
  const ServiceSpec &before, &after;
  FieldChange::Restarts explained;
  FieldChanges& changes;
  FieldPath path = {};

  void look_at(const std::string& prefix, const Part& a, const Part& b) {
    const auto& get = *a.real->GetReflection();
    for (int i = 0; i < a.real->GetDescriptor()->field_count(); ++i) {
      const Field& field = *a.real->GetDescriptor()->field(i);
      if (field.real_containing_oneof() != nullptr) continue;
      path.push_back(&field);
      const FieldChange::Restarts restarts = restarts_by(path, before, after);
      const std::string name = dotted(prefix, name_of(field));
      const std::size_t found = changes.size();
      if (restarts > explained && shape_of(field) == Shape::message && get.HasField(*a.real, &field) &&
          get.HasField(*b.real, &field))
        look_at(name, part_of(a, field), part_of(b, field));
      if (restarts > explained && changes.size() == found) {
        FieldChange& change = changes.emplace_back();
        change.set_field(name == prefix ? dotted(prefix, field.name()) : name);
        change.set_note("the same in another order or form");
        change.set_reason(FieldChange::OTHER_FORM);
        change.set_restarts(restarts);
      }
      path.pop_back();
    }
  }
};

// ---- the forms of a spec -------------------------------------------------------------------------------------------

void use_names(ServiceSpec& spec, const CompareOptions& options) {
  const auto name_networks = [&options](auto& networks) {
    for (NetworkAttachmentConfig& network : networks)
      if (std::string name = options.network_name ? options.network_name(network.target()) : ""; !name.empty())
        network.set_target(std::move(name));
  };
  name_networks(*spec.mutable_networks());
  if (spec.has_task()) name_networks(*spec.mutable_task()->mutable_networks());
  if (!spec.task().has_container()) return;
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  for (auto* references : {container.mutable_secrets(), container.mutable_configs()})
    for (FileReference& reference : *references) reference.clear_id();
}

void fill_service(ServiceSpec& spec) {
  insert_defaults(spec);
  if (spec.mode_case() == ServiceSpec::MODE_NOT_SET) spec.mutable_replicated()->set_replicas(1);
  if (spec.task().runtime() == "container") spec.mutable_task()->clear_runtime();
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  if (container.isolation() == "default") container.clear_isolation();
  for (Mount& mount : *container.mutable_mounts()) {
    mount.clear_has_bind_options();
    mount.clear_has_volume_options();
    mount.clear_has_tmpfs_options();
  }
}

void fill_cluster(ClusterSpec& spec) {
  for (const settings::Setting& setting : settings::all()) {
    if (std::ranges::find(spec.settings(), setting.name, &Label::key) != spec.settings().end()) continue;
    Label& entry = *spec.add_settings();
    entry.set_key(std::string{setting.name});
    entry.set_value(std::string{settings::kOff});
  }
}

// A pin that follows from a new name, or notes what the tasks have run, is not a change of its own.
bool is_pin_news(const ContainerSpec& before, const ContainerSpec& after) {
  if (before.image() != after.image()) return false;
  return before.has_pin() == after.has_pin() || !(before.pin().adopted() || after.pin().adopted());
}

SpecCopy copy_of(const google::protobuf::Message& spec) {
  SpecCopy copy{spec.New()};
  copy->CopyFrom(spec);
  return copy;
}

bool lacks_values(const google::protobuf::Message& spec) {
  const auto* service = dynamic_cast<const ServiceSpec*>(&spec);
  return service != nullptr && has_erased_values(*service);
}

void clear_values(google::protobuf::Message& spec) {
  visit_values(dynamic_cast<ServiceSpec&>(spec),
               [](const ValueLocation& place) { place.text.replace(place.from, std::string::npos, kErasedValue); });
}

// `named` has names for ids, `filled` also the defaults, and `shown` what the reader may see of that.
struct SpecForms {
  SpecForms(const google::protobuf::Message& spec, const CompareOptions& options, bool without_values)
      : named{copy_of(spec)} {
    if (auto* service = dynamic_cast<ServiceSpec*>(named.get())) use_names(*service, options);
    filled = copy_of(*named);
    if (auto* service = dynamic_cast<ServiceSpec*>(filled.get())) fill_service(*service);
    if (auto* cluster = dynamic_cast<ClusterSpec*>(filled.get())) fill_cluster(*cluster);
    shown = copy_of(*filled);
    if (options.hide) options.hide(*shown);
    for (const SpecCopy* form : {&named, &filled, &shown})
      if (auto* service = dynamic_cast<ServiceSpec*>(form->get())) service->clear_erased_by();
    if (!without_values) return;
    clear_values(*named);
    clear_values(*filled);
  }
  Part part() const { return {filled.get(), shown.get()}; }

  SpecCopy named, filled, shown;
};

// ---- values --------------------------------------------------------------------------------------------------------

// Removes the entries that both lists have, so that entries with the same key are not compared across.
void drop_common(std::vector<const Entry*>& a, std::vector<const Entry*>& b) {
  const auto drop = [](std::vector<const Entry*>& from, const std::vector<const Entry*>& others) {
    std::multiset<std::vector<std::string>> values;
    for (const Entry* other : others) values.insert(other->value.words);
    std::erase_if(from, [&values](const Entry* entry) { return !values.extract(entry->value.words).empty(); });
  };
  const std::vector<const Entry*> whole = a;
  drop(a, b);
  drop(b, whole);
}

class FieldWalk {
 public:
  using Restarts = std::function<FieldChange::Restarts(const FieldPath&)>;
  explicit FieldWalk(Restarts restarts = {}) : restarts_{std::move(restarts)} {}

  void messages(const std::string& prefix, const Part& a, const Part& b);
  FieldChanges take() { return std::move(changes_); }

 private:
  void field(const std::string& name, const Field& field, const Part& a, const Part& b);
  void lists(const std::string& name, const std::vector<Entry>& a, const std::vector<Entry>& b);
  void entries(const std::string& name, const Entry* a, const Entry* b);
  void values(const std::string& name, const Value& a, const Value& b);
  void add(const std::string& name, const std::optional<std::string>& a, const std::optional<std::string>& b);
  static std::string summary(const Part& part);
  static std::optional<std::string> choice(const Part& part, const Field* chosen);

  const Restarts restarts_;
  FieldChanges changes_;
  FieldPath path_;
  int open_lists_ = 0;
};

void FieldWalk::add(const std::string& name, const std::optional<std::string>& a, const std::optional<std::string>& b) {
  FieldChange& change = changes_.emplace_back();
  change.set_field(name);
  if (a) change.set_before(*a);
  if (b) change.set_after(*b);
}

void FieldWalk::values(const std::string& name, const Value& a, const Value& b) {
  if (a.words == b.words) return;
  if (a.text != b.text) return add(name, a.text, b.text);
  if (a.concealed && !changes_.empty() && changes_.back().field() == name) return;  // a content and its size
  add(name, {}, {});
  // A reference without a pin means a content, too.
  const bool replaced = (!a.words.empty() && !b.words.empty()) || open_lists_ > 0;
  changes_.back().set_note(!a.concealed ? "changed" : replaced ? "replaced" : a.words.empty() ? "set" : "removed");
  if (a.concealed && replaced) changes_.back().set_reason(FieldChange::REPLACED);
}

// The fields that are not at their defaults: "type=volume source=db".
std::string FieldWalk::summary(const Part& part) {
  const SpecCopy blank{part.real->New()};
  FieldWalk walk;
  walk.messages("", {blank.get(), blank.get()}, part);
  std::string text;
  for (const FieldChange& change : walk.changes_) {
    if (!change.has_after()) continue;
    text += (text.empty() ? "" : " ") + change.field() + (change.after().empty() ? "" : "=" + change.after());
  }
  return text;
}

std::optional<std::string> FieldWalk::choice(const Part& part, const Field* chosen) {
  if (chosen == nullptr) return std::nullopt;
  const bool has_fields = shape_of(*chosen) == Shape::message;
  const std::string details = has_fields ? summary(part_of(part, *chosen)) : value_of(part, *chosen).text.value_or("");
  return chosen->name() + (details.empty() ? "" : " " + details);
}

// One of the entries may be missing.
void FieldWalk::entries(const std::string& name, const Entry* a, const Entry* b) {
  if (a != nullptr && b != nullptr)
    return a->part.real != nullptr ? messages(name, a->part, b->part) : values(name, a->value, b->value);
  const auto text = [](const Entry* entry) -> std::optional<std::string> {
    if (entry == nullptr) return std::nullopt;
    return entry->part.real != nullptr ? summary(entry->part) : entry->value.text;
  };
  add(name, text(a), text(b));
}

void FieldWalk::lists(const std::string& name, const std::vector<Entry>& a, const std::vector<Entry>& b) {
  std::map<std::string_view, std::pair<std::vector<const Entry*>, std::vector<const Entry*>>> by_key;
  for (const Entry& entry : a) by_key[entry.key].first.push_back(&entry);
  for (const Entry& entry : b) by_key[entry.key].second.push_back(&entry);
  ++open_lists_;
  for (auto& [key, sides] : by_key) {
    auto& [before, after] = sides;
    drop_common(before, after);
    for (std::size_t i = 0; i < std::max(before.size(), after.size()); ++i)
      entries(name + "[" + std::string{key} + "]", i < before.size() ? before[i] : nullptr,
              i < after.size() ? after[i] : nullptr);
  }
  --open_lists_;
}

void FieldWalk::field(const std::string& name, const Field& field, const Part& a, const Part& b) {
  const Shape shape = shape_of(field);
  const std::size_t first = changes_.size();
  path_.push_back(&field);
  if (shape == Shape::message) messages(name, part_of(a, field), part_of(b, field));
  if (shape == Shape::list) lists(name, entries_of(a, field), entries_of(b, field));
  if (shape == Shape::value) values(name, value_of(a, field), value_of(b, field));
  if (shape != Shape::message && open_lists_ == 0 && restarts_ && changes_.size() > first) {
    const FieldChange::Restarts restarts = restarts_(path_);
    for (std::size_t i = first; i < changes_.size(); ++i) changes_[i].set_restarts(restarts);
  }
  path_.pop_back();
}

// The depth is that of the message types, none of which contains itself.
void FieldWalk::messages(const std::string& prefix, const Part& a, const Part& b) {
  const auto& get = *a.real->GetReflection();
  for (int i = 0; i < a.real->GetDescriptor()->field_count(); ++i) {
    const Field& each = *a.real->GetDescriptor()->field(i);
    if (is_key(each)) continue;
    if (const auto* one_of = each.real_containing_oneof()) {
      const Field* before = get.GetOneofFieldDescriptor(*a.real, one_of);
      const Field* after = get.GetOneofFieldDescriptor(*b.real, one_of);
      if (before != after && each.index_in_oneof() == 0)
        add(dotted(prefix, one_of->name()), choice(a, before), choice(b, after));
      if (before != &each || after != &each) continue;
    }
    field(dotted(prefix, name_of(each)), each, a, b);
  }
}

FieldChanges compare_services(const SpecForms& before, const SpecForms& after) {
  const auto spec = [](const SpecCopy& form) -> const ServiceSpec& { return dynamic_cast<const ServiceSpec&>(*form); };
  const FieldChange::Restarts overall = restarts_between(spec(before.named), spec(after.named));
  FieldWalk walk{[&](const FieldPath& path) {
    return overall == FieldChange::NONE ? overall : restarts_by(path, spec(before.filled), spec(after.filled));
  }};
  walk.messages("", before.part(), after.part());
  FieldChanges changes = walk.take();
  if (overall > restarts_of(changes)) {
    FormSearch search{spec(before.named), spec(after.named), restarts_of(changes), changes};
    search.look_at("", {before.named.get(), before.named.get()}, {after.named.get(), after.named.get()});
  }
  return changes;
}

}  // namespace
}  // namespace spec_fields

FieldChanges compare_specs(const google::protobuf::Message& before, const google::protobuf::Message& after,
                           const CompareOptions& options) {
  CHECK(before.GetDescriptor() == after.GetDescriptor(), "specs of different types cannot be compared");
  if (before.SerializeAsString() == after.SerializeAsString()) return {};
  const bool erased = spec_fields::lacks_values(before) || spec_fields::lacks_values(after);
  const spec_fields::SpecForms a{before, options, erased}, b{after, options, erased};
  if (const auto* was = dynamic_cast<const ServiceSpec*>(&before)) {
    FieldChanges changes = spec_fields::compare_services(a, b);
    if (!spec_fields::is_pin_news(was->task().container(), dynamic_cast<const ServiceSpec&>(after).task().container()))
      std::erase_if(changes, [](const FieldChange& change) { return change.field() == "pinned_image"; });
    return changes;
  }
  spec_fields::FieldWalk walk;
  walk.messages("", a.part(), b.part());
  return walk.take();
}

FieldChange::Restarts restarts_of(const FieldChanges& changes) {
  FieldChange::Restarts highest = FieldChange::NONE;
  for (const FieldChange& change : changes) highest = std::max(highest, change.restarts());
  return highest;
}

std::string change_text(const FieldChange& change) {
  const auto with = [](const char* word, const std::string& value) {
    return value.empty() ? std::string{word} : word + (": " + value);
  };
  const auto visible = [](const std::string& value) { return value.empty() ? "\"\"" : value; };
  const std::string head = change.field() + ": ";
  if (!change.note().empty()) return head + change.note();
  if (!change.has_before()) return head + with("added", change.after());
  if (!change.has_after()) return head + with("removed", change.before());
  return head + visible(change.before()) + " -> " + visible(change.after());
}

std::string field_names(const FieldChanges& changes, std::size_t names_max) {
  std::string text;
  const std::size_t named = std::min(changes.size(), names_max);
  for (std::size_t i = 0; i < named; ++i) text += (i == 0 ? "" : ", ") + changes[i].field();
  return named == changes.size() ? text : text + " and " + std::to_string(changes.size() - named) + " more";
}

}  // namespace skein
