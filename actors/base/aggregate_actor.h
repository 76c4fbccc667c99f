// The aggregate actor: the writer of an aggregate that is mostly passive (a task, or an Object: the cluster, a
// singleton, a network, a secret, a config, a volume).
//
// stands for   one aggregate on the leader while something concerns it ("virtual actor"), then the next one
// receives     Wake<State>       from its parent only: the aggregate it stands for from here on, and a decision to make
//              Ask<State>        likewise: a decision to make over its newest state
//              ProposalResult    from the leadership actor, after the fold
// sends        Propose to the log; Passivated{id, asks taken in} to its parent, once, when nothing is left to do
// supervised   by its parent, which keeps it in an AggregatePool; ends by itself when its last handle is dropped
//              (so it must not be linked: CAF calls that end abnormal)
// invariants   one proposal in flight; no timers; every ask is answered once
#pragma once
#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

// The parent, which gets Passivated.
using PassivationSink = serves<void(Passivated)>;

// The first ask to an aggregate that was at rest, with its newest state.
template <class State>
struct Wake {
  std::shared_ptr<const State> state;
  Ask<State> ask;
  PassivationSink parent;  // until the next Wake
};
template <class State>
using AggregateActor = serves<void(Wake<State>), void(Ask<State>), void(ProposalResult)>;

// Singletons share the id of the cluster.
inline std::string key_in_pool(const Object& object) { return object.id() + static_cast<char>(object.kind()); }
inline const std::string& key_in_pool(const Task& task) { return task.id(); }

struct AggregateArgs {
  LeadLog log;
  WorldPtr world;
};

template <class State>
AggregateActor<State> spawn_aggregate(caf::local_actor& parent, AggregateArgs args);

extern template AggregateActor<Task> spawn_aggregate<Task>(caf::local_actor&, AggregateArgs);
extern template AggregateActor<Object> spawn_aggregate<Object>(caf::local_actor&, AggregateArgs);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Wake<skein::Task>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Wake<skein::Object>)
