#include "runtime/query/answer_objects.h"

#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "events/base/check.h"

namespace skein {
namespace {

const google::protobuf::FieldDescriptor* required_field(Aggregate kind) {
  const auto* field = answer_field_of(kind);
  CHECK(field != nullptr, "control.Answer needs a list for each aggregate that has a table");
  return field;
}

template <class State>
std::map<std::string_view, StatePtr<State>> copies_by_id(const google::protobuf::RepeatedPtrField<State>& states) {
  std::map<std::string_view, StatePtr<State>> copies;
  for (const State& state : states) copies.emplace(state.id(), std::make_shared<const State>(state));
  return copies;
}

template <class Map>
typename Map::mapped_type value_or_null(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : found->second;
}

}  // namespace

const google::protobuf::FieldDescriptor* answer_field_of(Aggregate kind) {
  const google::protobuf::Descriptor* state = state_message_of(kind);
  const google::protobuf::Descriptor* answer = control::Answer::descriptor();
  for (int i = 0; state != nullptr && i < answer->field_count(); ++i)
    if (answer->field(i)->is_repeated() && answer->field(i)->message_type() == state) return answer->field(i);
  return nullptr;
}

void add_object(control::Answer& answer, const Object& object) {
  control::Answer::GetReflection()->AddMessage(&answer, required_field(object.kind()))->CopyFrom(object.message());
}

std::vector<Object> objects_in(const control::Answer& answer, Aggregate kind) {
  const auto* field = required_field(kind);
  const auto* reflection = control::Answer::GetReflection();
  const int size = reflection->FieldSize(answer, field);
  std::vector<Object> objects;
  objects.reserve(static_cast<std::size_t>(size));
  for (int i = 0; i < size; ++i)
    objects.push_back(copy_as_object(kind, reflection->GetRepeatedMessage(answer, field, i)));
  return objects;
}

void keep_objects(control::Answer& answer, Aggregate kind, const std::function<bool(const Object&)>& keep) {
  const std::vector<Object> all = objects_in(answer, kind);
  control::Answer::GetReflection()->ClearField(&answer, required_field(kind));
  for (const Object& object : all)
    if (keep(object)) add_object(answer, object);
}

std::vector<JoinedTask> joined_tasks_in(const control::Answer& answer) {
  const auto services = copies_by_id(answer.services());
  const auto nodes = copies_by_id(answer.nodes());
  const auto networks = copies_by_id(answer.networks());
  std::map<std::pair<std::string_view, std::uint64_t>, SpecPtr> specs;
  for (const SpecVersion& spec : answer.specs())
    specs[{spec.service_id(), spec.version()}] = std::make_shared<const SpecVersion>(spec);
  std::vector<JoinedTask> out;
  out.reserve(static_cast<std::size_t>(answer.tasks_size()));
  for (const Task& task : answer.tasks()) {
    JoinedTask& joined = out.emplace_back();
    joined.task = std::make_shared<const Task>(task);
    joined.spec = value_or_null(specs, {task.service_id(), task.spec_version()});
    joined.service = value_or_null(services, task.service_id());
    joined.node = value_or_null(nodes, task.node_id());
    for (const TaskNetwork& attached : task.networks())
      if (NetworkPtr network = value_or_null(networks, attached.network_id()))
        joined.networks.push_back(std::move(network));
  }
  return out;
}

}  // namespace skein
