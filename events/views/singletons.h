// Singletons: the aggregates of which a cluster has exactly one, such as Storage and AccessTokens (aggregates.h).
//
// Each is stored with its host. Those of the cluster are fields of a joined Cluster, which the state digest covers
// and answers have. Those of the log are fields of a Snapshot or StateDelta, and no digest covers them.
// Invariants: no state is null, and none changes after it was handed out. Not thread-safe; a copy shares the states.
#pragma once
#include <memory>
#include <tuple>
#include <variant>

#include "events/base/overloaded.h"
#include "events/views/aggregates.h"
#include "events/views/copy_on_write.h"

namespace skein {

class Singletons {
 public:
  Singletons();  // all empty

  template <class State>
  StatePtr<State> get() const {
    return std::get<std::shared_ptr<State>>(states_);
  }
  template <class State>
  State& edit() {
    return copy_on_write(std::get<std::shared_ptr<State>>(states_));
  }
  AnyState of(Aggregate kind) const;                   // empty if the kind is no singleton
  void follow(Aggregate kind, const AnyState& state);  // of a Change; ignores other kinds

  // `except_number`: a field of Cluster that stays empty.
  Cluster join(Cluster own, int except_number = 0) const;
  Cluster split(Cluster joined);  // takes the singletons out of it
  // Those of the log. `stored` is a Snapshot or a StateDelta.
  void write_to(google::protobuf::Message& stored) const;
  void read_from(const google::protobuf::Message& stored);

 private:
  template <class State>
  using Writable = std::shared_ptr<State>;
  OfEachSingleton<Writable, std::tuple> states_;
};

// Calls visit(Evolve<State>) if the row is that of a singleton.
template <class Visit>
void visit_singleton(const AggregateRow& row, const Visit& visit) {
  std::visit(overloaded{[](std::monostate) {}, visit}, row.evolve_singleton);
}

}  // namespace skein
