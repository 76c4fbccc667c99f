#include "actors/base/aggregate_actor.h"

#include <caf/local_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"

namespace skein {
namespace {

template <class State>
struct StreamState {
  static inline const char* name = "stream";
  std::uint64_t taken = 0;   // before `parent`: CAF would make the state from the actor's pointer if that came first
  std::uint64_t rested = 0;  // as the parent was last told
  PassivationSink parent;
  std::optional<AggregateWriter<State>> writer;
};

template <class State>
using StreamSelf = typename AggregateActor<State>::template stateful_pointer<StreamState<State>>;

template <class State>
void rest(StreamSelf<State> self) {
  StreamState<State>& state = self->state;
  if (state.writer->idle() && std::exchange(state.rested, state.taken) != state.taken)
    self->send(state.parent, Passivated{key_in_pool(*state.writer->state()), state.taken});
}

template <class State>
void take(StreamSelf<State> self, Ask<State> ask) {
  ++self->state.taken;
  self->state.writer->take(self, std::move(ask));
  rest<State>(self);
}

StatePtr<Task> state_after(const Task& /*before*/, const Change& change) {
  const TaskPtr* task = std::get_if<TaskPtr>(&change.state);
  return task != nullptr ? *task : nullptr;
}

StatePtr<Object> state_after(const Object& before, const Change& change) {
  return change.kind == before.kind() ? std::make_shared<const Object>(change.kind, change.state) : nullptr;
}

// The state after the record, if the record touched this aggregate.
template <class State>
void follow(AggregateWriter<State>& writer, const ProposalResult& result) {
  if (!result.record) return;
  for (const FoldedChange& folded : result.record->changes)
    if (folded.change.id == writer.state()->id())
      if (auto state = state_after(*writer.state(), folded.change)) writer.changed(std::move(state));
}

template <class State>
typename AggregateActor<State>::behavior_type stream(StreamSelf<State> self, const AggregateArgs& args) {
  crash_loudly(self);
  self->state.writer.emplace(args.log, args.world, nullptr);
  return {
      [self](Wake<State>& wake) {
        self->state.parent = std::move(wake.parent);
        self->state.writer->changed(std::move(wake.state));
        take<State>(self, std::move(wake.ask));
      },
      [self](Ask<State>& ask) { take<State>(self, std::move(ask)); },
      [self](const ProposalResult& result) {
        follow(*self->state.writer, result);
        self->state.writer->result(self, result);
        rest<State>(self);
      },
  };
}

}  // namespace

template <class State>
AggregateActor<State> spawn_aggregate(caf::local_actor& parent, AggregateArgs args) {
  return parent.spawn<caf::lazy_init>(stream<State>, std::move(args));
}

template AggregateActor<Task> spawn_aggregate<Task>(caf::local_actor&, AggregateArgs);
template AggregateActor<Object> spawn_aggregate<Object>(caf::local_actor&, AggregateArgs);

}  // namespace skein
