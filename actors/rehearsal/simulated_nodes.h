// SimulatedNodes: nodes without machines. Each has a session with a manager's endpoint, sends heartbeats, and reports
// at once that its assignments and its orders for volumes are carried out. For rehearsals and benchmarks.
//
// Is not: containers, images, kernels. Nothing fails here, and nothing takes time. Threads: made and destroyed by one
// that is no actor's; answers are given on the actors' threads, heartbeats are sent by a thread of this object. `clock`
// outlives it.
#pragma once
#include <atomic>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "actors/ports/manager_endpoint.h"
#include "events/base/clock.h"
#include "events/views/view.h"

namespace skein {

class SimulatedNodes {
 public:
  enum class Heartbeats : unsigned char { by_thread, by_caller };  // by_caller: for virtual time

  // They describe themselves as `nodes` says.
  SimulatedNodes(const std::shared_ptr<ManagerEndpoint>& endpoint, const std::vector<NodePtr>& nodes,
                 const Clock& clock, Heartbeats heartbeats = Heartbeats::by_thread);
  ~SimulatedNodes();
  SimulatedNodes(const SimulatedNodes&) = delete;
  SimulatedNodes& operator=(const SimulatedNodes&) = delete;

  std::uint64_t started() const { return *started_; }  // tasks, so far
  void send_heartbeats();                              // one of each node

 private:
  class One;
  void beat(const std::stop_token& stop);

  // Shared with the nodes, which the manager's actors may still call after this object is destroyed.
  const std::shared_ptr<std::atomic<std::uint64_t>> started_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::vector<std::shared_ptr<One>> nodes_;
  std::jthread hearts_;  // last: it uses the others
};

}  // namespace skein
