#include "events/views/singletons.h"

#include <google/protobuf/descriptor.pb.h>

#include "events/domain/stored_fields.h"

namespace skein {

Singletons::Singletons() {
  std::apply([]<class... State>(Writable<State>&... state) { ((state = std::make_shared<State>()), ...); }, states_);
}

AnyState Singletons::of(Aggregate kind) const {
  AnyState state;
  visit_singleton(row_of(kind), [&]<class State>(Evolve<State>) { state = get<State>(); });
  return state;
}

// edit() copies a state that others hold.
void Singletons::follow(Aggregate kind, const AnyState& state) {
  visit_singleton(row_of(kind), [&]<class State>(Evolve<State>) {
    std::get<Writable<State>>(states_) = std::const_pointer_cast<State>(std::get<StatePtr<State>>(state));
  });
}

Cluster Singletons::join(Cluster own, int except_number) const {
  const auto add = [&]<class State>(Evolve<State>) {
    const StatePtr<State> state = get<State>();
    copy_fields(*State::descriptor(), *state, own, except_number);
    if constexpr (requires { state->revision(); })
      if (state->revision() > own.revision()) stamp_changed(own, {state->revision(), state->updated_at_ns()});
  };
  for (const AggregateRow& row : singleton_rows())
    if (row.host == Aggregate::cluster) visit_singleton(row, add);
  return own;
}

Cluster Singletons::split(Cluster joined) {
  const auto take = [&]<class State>(Evolve<State>) {
    std::get<Writable<State>>(states_) = std::make_shared<State>(singleton_in<State>(joined));
  };
  for (const AggregateRow& row : singleton_rows())
    if (row.host == Aggregate::cluster) visit_singleton(row, take);
  for (int i = 0; i < Cluster::descriptor()->field_count(); ++i)
    if (const auto* field = Cluster::descriptor()->field(i); field->options().deprecated())
      Cluster::GetReflection()->ClearField(&joined, field);
  return Cluster{joined};  // a copy, because cleared lists keep their memory
}

// A row with a plural is stored whole, in the field of that name.
void Singletons::write_to(google::protobuf::Message& stored) const {
  for (const AggregateRow& row : singleton_rows()) {
    if (row.host != Aggregate::log) continue;
    visit_singleton(row, [&]<class State>(Evolve<State>) {
      const auto* whole = stored.GetDescriptor()->FindFieldByName(row.plural);
      if (whole == nullptr) return copy_fields(*State::descriptor(), *get<State>(), stored);
      if (get<State>()->ByteSizeLong() > 0)
        stored.GetReflection()->MutableMessage(&stored, whole)->CopyFrom(*get<State>());
    });
  }
}

void Singletons::read_from(const google::protobuf::Message& stored) {
  for (const AggregateRow& row : singleton_rows()) {
    if (row.host != Aggregate::log) continue;
    visit_singleton(row, [&]<class State>(Evolve<State>) {
      const auto* whole = stored.GetDescriptor()->FindFieldByName(row.plural);
      if (whole == nullptr) return copy_fields(*State::descriptor(), stored, edit<State>());
      edit<State>().CopyFrom(stored.GetReflection()->GetMessage(stored, whole));
    });
  }
}

}  // namespace skein
