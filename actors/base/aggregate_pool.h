// AggregatePool: the active aggregates of one parent, each with its aggregate actor (aggregate_actor.h).
//
// The first ask activates an aggregate with its newest state. When its actor has nothing left to do and has taken in
// all asks, the aggregate is passivated. Its actor becomes a spare one (spare_actors.h).
//
// Invariant: an aggregate has one actor at most, so one writer. Part of its parent actor, used on that one's thread.
#pragma once
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <memory>
#include <string>
#include <utility>

#include "actors/base/spare_actors.h"
#include "events/base/id_map.h"

namespace skein {

template <class State>
class AggregatePool {
 public:
  // `sink`: the handle of `parent`.
  AggregatePool(caf::local_actor& parent, PassivationSink sink, std::shared_ptr<SpareActors<State>> spares)
      : parent_{parent}, sink_{std::move(sink)}, spares_{std::move(spares)} {}
  AggregatePool(const AggregatePool&) = delete;
  AggregatePool& operator=(const AggregatePool&) = delete;
  ~AggregatePool() { release_spares(); }

  // `id` is key_in_pool(*state). `state` is read only if the aggregate is at rest.
  void ask(const std::string& id, const std::shared_ptr<const State>& state, Ask<State> ask) {
    if (!std::exchange(uses_spares_, true)) spares_->join();
    auto [at, fresh] = active_.try_emplace(id);
    PooledActor<State>& held = at->second;
    if (fresh) held = spares_->take(parent_);
    ++held.asked;
    if (!fresh) return caf::anon_send(held.actor, std::move(ask));
    caf::anon_send(held.actor, Wake<State>{state, std::move(ask), sink_});
  }

  void passivated(const Passivated& actor) {
    const auto at = active_.find(actor.id);
    if (at == active_.end() || at->second.asked != actor.handled) return;
    spares_->give_back(std::move(at->second));
    active_.erase(at);
  }

  bool all_passivated() const { return active_.empty(); }
  // Lets the spare actors end, unless another pool uses them. REQUIRES all_passivated(), except in the destructor.
  void release_spares() {
    if (std::exchange(uses_spares_, false)) spares_->leave();
  }
  void end() {
    for (const auto& [id, held] : active_) caf::anon_send_exit(held.actor, caf::exit_reason::user_shutdown);
  }

 private:
  caf::local_actor& parent_;
  const PassivationSink sink_;
  const std::shared_ptr<SpareActors<State>> spares_;
  bool uses_spares_ = false;
  IdMap<PooledActor<State>> active_;  // by the aggregate's id
};

}  // namespace skein
