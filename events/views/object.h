// Object: the immutable state of one aggregate of any kind, for code that treats all kinds alike. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>
#include <utility>

#include "events/views/aggregates.h"

namespace skein {

using Labels = google::protobuf::RepeatedPtrField<Label>;

// The name by which users know an object: the name in its spec, or a node's host name. Tasks have none of their own.
template <class State>
const std::string& object_name(const State& state) {
  if constexpr (requires { state.spec(); }) return state.spec().name();
  return FileSpec::default_instance().name();
}
inline const std::string& object_name(const Node& node) { return node.description().hostname(); }
inline const std::string& object_name(const Task& task) { return task.id(); }

class Object {
 public:
  Object() = default;
  Object(Aggregate kind, AnyState state);  // a null pointer gives an empty Object

  explicit operator bool() const { return state_.index() != 0; }
  Aggregate kind() const { return kind_; }
  const AnyState& state() const { return state_; }
  // Returns nullptr if it is empty or has another state message.
  template <class State>
  StatePtr<State> as() const {
    const auto* state = std::get_if<StatePtr<State>>(&state_);
    return state != nullptr ? *state : nullptr;
  }

  // These REQUIRE that it is not empty. What a singleton lacks is empty or 0.
  const google::protobuf::Message& message() const;
  const std::string& id() const;
  const std::string& name() const;
  const Labels& labels() const;  // of its spec; a task has none
  std::int64_t created_at_ns() const;

 private:
  Aggregate kind_ = Aggregate::unknown;
  AnyState state_;
};

// The state message of a kind; nullptr if the kind has no table.
const google::protobuf::Descriptor* state_message_of(Aggregate kind);
// Copies `state` into an Object. REQUIRES: its type is state_message_of(kind).
Object copy_as_object(Aggregate kind, const google::protobuf::Message& state);

}  // namespace skein
