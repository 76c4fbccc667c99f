// AggregatePool: the active aggregates of one parent, each with its aggregate actor (aggregate_actor.h).
//
// The first ask activates an aggregate with its newest state. When its actor has nothing left to do and has taken in
// all asks, the aggregate is passivated. Its actor is kept for the next aggregate, up to `spares_max` of them: starting
// and ending an actor costs more than most decisions.
//
// Invariant: an aggregate has one actor at most, so one writer. Part of its parent actor, used on that one's thread.
#pragma once
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/base/aggregate_actor.h"
#include "events/base/id_map.h"

namespace skein {

template <class State>
class AggregatePool {
 public:
  AggregatePool(caf::local_actor& parent, AggregateArgs args, std::size_t spares_max)
      : parent_{parent}, args_{std::move(args)}, spares_max_{spares_max} {}

  // `state` is read only if the aggregate is at rest.
  void ask(const std::string& id, const std::shared_ptr<const State>& state, Ask<State> ask) {
    auto [at, fresh] = active_.try_emplace(id);
    Held& held = at->second;
    if (fresh) held = take_one();
    ++held.asked;
    if (!fresh) return caf::anon_send(held.actor, std::move(ask));
    caf::anon_send(held.actor, Wake<State>{state, std::move(ask)});
  }

  void passivated(const Passivated& actor) {
    const auto at = active_.find(actor.id);
    if (at == active_.end() || at->second.asked != actor.handled) return;
    if (spares_.size() < spares_max_) spares_.push_back(std::move(at->second));
    active_.erase(at);
  }

  bool all_passivated() const { return active_.empty(); }
  void drop_spares() { spares_ = {}; }
  void end() {
    for (const auto& [id, held] : active_) caf::anon_send_exit(held.actor, caf::exit_reason::user_shutdown);
  }

 private:
  struct Held {
    AggregateActor<State> actor;
    std::uint64_t asked = 0;  // in all its lives
  };

  Held take_one() {
    if (spares_.empty()) return {spawn_aggregate<State>(parent_, args_), 0};
    Held held = std::move(spares_.back());
    spares_.pop_back();
    return held;
  }

  caf::local_actor& parent_;
  const AggregateArgs args_;
  const std::size_t spares_max_;
  IdMap<Held> active_;  // by the aggregate's id
  std::vector<Held> spares_;
};

}  // namespace skein
