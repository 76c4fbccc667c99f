#include "runtime/query/spec_state.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "events/domain/erased_values.h"
#include "events/domain/file_versions.h"
#include "events/domain/image_pins.h"
#include "events/store/hidden_values.h"
#include "events/views/terms.h"

namespace skein {
namespace {

const google::protobuf::Message& spec_message(const Object& object) {
  const google::protobuf::Message& state = object.message();
  return state.GetReflection()->GetMessage(state, state.GetDescriptor()->FindFieldByName("spec"));
}

bool is_erased_service(const Object& object) {
  const ServicePtr service = object.as<Service>();
  return service && has_erased_values(service->spec());
}

using ObjectsById = std::unordered_map<std::string_view, const Object*>;

ObjectsById objects_by_id(const SpecState& state) {
  ObjectsById all;
  for (const Object& object : state.objects) all.emplace(object.id(), &object);
  return all;
}

// A reference without a pin means the first content of its file, and a file that was created again has another one.
Object with_pinned_contents(const Object& object, const ObjectsById& state) {
  const ServicePtr service = object.as<Service>();
  if (!service || !file_versions::has_references(service->spec())) return object;
  auto pinned = std::make_shared<Service>(*service);
  ContainerSpec& container = *pinned->mutable_spec()->mutable_task()->mutable_container();
  for (auto* references : {container.mutable_secrets(), container.mutable_configs()})
    for (FileReference& reference : *references) {
      const auto found = state.find(reference.id());
      const FilePtr file = found == state.end() ? nullptr : found->second->as<File>();
      if (file) reference.set_content(std::string{file_versions::content_of(*file, reference)});
    }
  return {object.kind(), ServicePtr{std::move(pinned)}};
}

const ImageRun* last_image_of(const View& view, const Service& service) {
  const ServiceImages* images = view.images_of(service.id());
  if (images == nullptr || image_pins::pinned(service.spec().task()) != nullptr) return nullptr;
  for (auto run = images->runs().rbegin(); run != images->runs().rend(); ++run)
    if (run->reference() == service.spec().task().container().image()) return &*run;
  return nullptr;
}

// Nodes of different architectures have different images under one name.
std::optional<FieldChange> other_last_image(const SpecState& before, const Service& was, const SpecState& after,
                                            const Service& is) {
  const auto first = before.last_images.find(was.id()), second = after.last_images.find(is.id());
  if (first == before.last_images.end() || second == after.last_images.end()) return std::nullopt;
  const ImageRun &then = first->second, &now = second->second;
  if (then.reference() != now.reference() || then.image().id() == now.image().id() ||
      then.image().architecture() != now.image().architecture())
    return std::nullopt;
  FieldChange field;
  field.set_field("image_last_started");
  field.set_before(image_pins::short_image_id(then.image().id()));
  field.set_after(image_pins::short_image_id(now.image().id()));
  field.add_by(now.index());
  return field;
}

// A revert pins the image that the service ran at the moment that it returns to. That pin is no difference.
Object without_pin_of_last_image(const Object& later, const SpecState& before, const Object& earlier) {
  const ServicePtr service = later.as<Service>();
  const ExactImage* pinned = service && earlier ? image_pins::pinned(service->spec().task()) : nullptr;
  const auto last = pinned == nullptr ? before.last_images.end() : before.last_images.find(earlier.id());
  if (last == before.last_images.end() || last->second.image().id() != pinned->id()) return later;
  auto unpinned = std::make_shared<Service>(*service);
  unpinned->mutable_spec()->mutable_task()->mutable_container()->clear_pin();
  return {later.kind(), ServicePtr{std::move(unpinned)}};
}

struct ObjectPair {
  Object before, after;
};
using ObjectPairs = std::map<std::tuple<Aggregate, std::string_view, std::string_view>, ObjectPair>;  // name, id

ObjectPairs paired(const SpecState& before, const SpecState& after, const ObjectsById& later) {
  const auto key_of = [&later](const Object& object) -> ObjectPairs::key_type {
    if (row_of(object.kind()).is_named()) return {object.kind(), object.name(), {}};
    const auto now = later.find(object.id());  // a node may have another host name by then
    return {object.kind(), (now == later.end() ? object : *now->second).name(), object.id()};
  };
  ObjectPairs pairs;
  for (const Object& object : before.objects) pairs[key_of(object)].before = object;
  for (const Object& object : after.objects) pairs[key_of(object)].after = object;
  return pairs;
}

// Keeps the pairs of which one object passes. False: none is left.
template <class Passes>
bool keep_pairs(ObjectPairs& pairs, const Passes& passes) {
  std::erase_if(pairs, [&passes](const auto& entry) {
    const auto& [before, after] = entry.second;
    return !(before && passes(before)) && !(after && passes(after));
  });
  return !pairs.empty();
}

Result<void> keep_scope(ObjectPairs& pairs, const ChangeScope& scope) {
  const auto absent = [](const std::string& what) {
    return Refusal{Errc::not_found, what + " did not exist at either moment"};
  };
  const auto in_stack = [&scope](const Object& object) {
    return row_of(object.kind()).is_named() && file_versions::stack_of(object.labels()) == scope.stack;
  };
  if (!scope.stack.empty() && !keep_pairs(pairs, in_stack)) return absent("stack " + scope.stack);
  if (scope.service.empty()) return {};
  const bool is_name = pairs.contains({Aggregate::service, scope.service, {}});
  const auto has_id = [&typed = scope.service](const std::string& id) {
    return typed.size() >= kIdPrefix ? id.starts_with(typed) : id == typed;
  };
  const auto is_meant = [&](const Object& object) {
    return object.kind() == Aggregate::service && (is_name ? object.name() == scope.service : has_id(object.id()));
  };
  if (!keep_pairs(pairs, is_meant)) return absent("service " + scope.service);
  if (pairs.size() == 1) return {};
  return Refusal{Errc::invalid,
                 "service " + scope.service + " is ambiguous (" + std::to_string(pairs.size()) + " matches found)"};
}

}  // namespace

SpecState spec_state_of(const View& view) {
  SpecState state{view.index(), view.time(), {}};
  if (view.cluster()) state.objects.emplace_back(Aggregate::cluster, view.cluster());
  for (const AggregateRow& row : aggregate_rows())
    if (row.kind != Aggregate::certificate)  // they follow from the routes of services
      for (Object& object : view.objects(row.kind)) state.objects.push_back(std::move(object));
  for (const ServicePtr& service : view.services())
    if (const ImageRun* run = last_image_of(view, *service)) state.last_images.emplace(service->id(), *run);
  return state;
}

bool may_change_spec(int event_type) {
  switch (const Aggregate kind = aggregate_of_event(event_type)) {
    case Aggregate::cluster:
      return event_type == Event::kClusterFounded || event_type == Event::kClusterSpecChanged ||
             event_type == Event::kSettingChanged;
    case Aggregate::node:
      return event_type == Event::kNodeJoined || event_type == Event::kNodeSpecChanged ||
             event_type == Event::kNodeRemoved;
    case Aggregate::service:
      return event_type != Event::kServiceUpdateProgressed && event_type != Event::kServiceJobDue &&
             event_type != Event::kServiceCanaryProgressed;
    case Aggregate::volume:
      return event_type == Event::kVolumeCreated || event_type == Event::kVolumeUpdated ||
             event_type == Event::kVolumeRemoved;
    case Aggregate::certificate:
      return false;
    default:
      return row_of(kind).has_table();
  }
}

std::vector<int> spec_event_types(Aggregate kind) {
  std::vector<int> types;
  const auto& body = *Event::descriptor()->FindOneofByName("body");
  for (int i = 0; i < body.field_count(); ++i)
    if (const int type = body.field(i)->number(); aggregate_of_event(type) == kind && may_change_spec(type))
      types.push_back(type);
  return types;
}

std::function<void(google::protobuf::Message&)> hiding(const std::optional<std::string>& value_key) {
  if (!value_key) return {};
  return [key = *value_key](google::protobuf::Message& spec) { hide_values(spec, key); };
}

ObjectChange compare_objects(const Object& before, const Object& after, const CompareOptions& options) {
  const Object& newest = after ? after : before;
  ObjectChange change;
  change.set_kind(aggregate_name(newest.kind()));
  change.set_id(newest.id());
  change.set_name(newest.name());
  if (!before || !after) {
    change.set_how(after ? ObjectChange::CREATED : ObjectChange::REMOVED);
    return change;
  }
  change.set_how(before.id() == after.id() ? ObjectChange::CHANGED : ObjectChange::RECREATED);
  for (FieldChange& field : compare_specs(spec_message(before), spec_message(after), options))
    *change.add_fields() = std::move(field);
  change.set_values_erased(is_erased_service(before) || is_erased_service(after));
  return change;
}

FieldChanges initial_fields(const ServiceSpec& spec, const CompareOptions& options) {
  ServiceSpec blank;
  blank.set_name(spec.name());
  FieldChanges fields = compare_specs(blank, spec, options);
  std::erase_if(fields, [](const FieldChange& field) { return field.reason() == FieldChange::OTHER_FORM; });
  for (FieldChange& field : fields) {
    field.clear_restarts();
    if (field.has_after()) field.clear_before();
  }
  return fields;
}

Result<std::vector<ObjectChange>> compare_states(const SpecState& before, const SpecState& after,
                                                 const ChangeScope& scope,
                                                 const std::optional<std::string>& value_key) {
  const ObjectsById earlier = objects_by_id(before), later = objects_by_id(after);
  ObjectPairs pairs = paired(before, after, later);
  if (Result<void> kept = keep_scope(pairs, scope); !kept) return kept.refusal();
  const auto network_name = [&](const std::string& id) -> std::string {
    for (const ObjectsById* state : {&later, &earlier})
      if (const auto found = state->find(id); found != state->end()) return found->second->name();
    return {};
  };
  const CompareOptions options{network_name, hiding(value_key)};
  std::vector<ObjectChange> changes;
  for (const auto& [key, pair] : pairs) {
    const ServicePtr was = pair.before.as<Service>(), is = pair.after.as<Service>();
    const std::optional<FieldChange> image = was && is ? other_last_image(before, *was, after, *is) : std::nullopt;
    if (was && is && was->id() == is->id() && was->spec_version() == is->spec_version() && !image) continue;
    const Object newer = without_pin_of_last_image(with_pinned_contents(pair.after, later), before, pair.before);
    ObjectChange change = compare_objects(with_pinned_contents(pair.before, earlier), newer, options);
    if (image) *change.add_fields() = *image;
    if (change.how() != ObjectChange::CHANGED || !change.fields().empty() || change.values_erased())
      changes.push_back(std::move(change));
  }
  return changes;
}

bool has_differences(const ChangeReport& report) {
  return std::ranges::any_of(report.objects(), [](const ObjectChange& object) {
    return object.how() != ObjectChange::RECREATED || !object.fields().empty() || object.values_erased() ||
           object.kind() == aggregate_name(Aggregate::volume);  // its data is gone
  });
}

}  // namespace skein
