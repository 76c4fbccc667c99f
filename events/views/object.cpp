#include "events/views/object.h"

#include "events/base/check.h"
#include "events/base/overloaded.h"

namespace skein {
namespace {

// Returns what `select` refers to in the state.
template <class Part, class Select>
const Part& part_of(const AnyState& any, const Select& select) {
  const Part* part = std::visit(overloaded{[](std::monostate) -> const Part* { return nullptr; },
                                           [&](const auto& state) -> const Part* { return &select(*state); }},
                                any);
  CHECK(part != nullptr, "the object is empty");
  return *part;
}

template <class State>
const std::string& id_in(const State& state) {
  if constexpr (requires { state.id(); }) return state.id();
  return File::default_instance().id();
}

template <class State>
const Labels& labels_in(const State& state) {
  if constexpr (requires { state.spec(); }) return state.spec().labels();
  return FileSpec::default_instance().labels();
}

}  // namespace

Object::Object(Aggregate kind, AnyState state) : kind_{kind}, state_{std::move(state)} {
  const auto is_null = overloaded{[](std::monostate) { return true; }, [](const auto& held) { return !held; }};
  if (std::visit(is_null, state_)) state_ = {};
}

const google::protobuf::Message& Object::message() const {
  return part_of<google::protobuf::Message>(
      state_, [](const auto& state) -> const auto& { return state; });
}

const std::string& Object::id() const {
  return part_of<std::string>(
      state_, [](const auto& state) -> const auto& { return id_in(state); });
}

const std::string& Object::name() const {
  return part_of<std::string>(
      state_, [](const auto& state) -> const auto& { return object_name(state); });
}

const Labels& Object::labels() const {
  return part_of<Labels>(
      state_, [](const auto& state) -> const auto& { return labels_in(state); });
}

std::int64_t Object::created_at_ns() const {
  const auto date_in = [](const auto& state) -> std::int64_t {
    if constexpr (requires { state->created_at_ns(); }) return state->created_at_ns();
    return 0;
  };
  return std::visit(date_in, state_);
}

const google::protobuf::Descriptor* state_message_of(Aggregate kind) {
  using Type = const google::protobuf::Descriptor*;
  return std::visit(overloaded{[](std::monostate) -> Type { return nullptr; },
                               []<class State>(Evolve<State>) -> Type { return State::descriptor(); }},
                    row_of(kind).evolve);
}

Object copy_as_object(Aggregate kind, const google::protobuf::Message& state) {
  const auto copy = [&]<class State>(Evolve<State>) -> AnyState {
    return std::make_shared<const State>(dynamic_cast<const State&>(state));
  };
  return {kind, std::visit(overloaded{[](std::monostate) { return AnyState{}; }, copy}, row_of(kind).evolve)};
}

}  // namespace skein
