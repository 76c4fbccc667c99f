// TestNode: the actors of one manager, started as actors/manager/manager_actors.cpp starts them, over a log in memory,
// an executor and a network that are data, and virtual time.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/agent_actor.h"
#include "actors/agent/mesh_actor.h"
#include "actors/agent/session_actor.h"
#include "actors/base/commit_signal.h"
#include "actors/leader/leadership_actor.h"
#include "actors/manager/cluster_clock.h"
#include "actors/manager/forwarder_actor.h"
#include "actors/manager/log_actor.h"
#include "actors/manager/log_disk.h"
#include "actors/manager/view_actor.h"
#include "events/raft/log_reader.h"
#include "tests/support/actor_fixture.h"
#include "tests/support/fake_executor.h"
#include "tests/support/fake_plane.h"
#include "tests/support/faulty_log/faulty_log.h"

namespace skein::test {

using Told = std::shared_ptr<std::optional<Outcome>>;

class TestNode {
 public:
  explicit TestNode(std::optional<std::uint64_t> seed = {},
                    std::chrono::seconds restart_grace = std::chrono::seconds{5});
  ~TestNode();

  // The process dies and comes back: everything but log, containers and kernel is gone.
  void restart();
  // Another manager was faster: the lead is lost, later regained in a new term. What it had under way is lost.
  void lose_lead();
  void regain_lead();

  void found();                           // the cluster, with this node as its first manager
  void join(const std::string& node_id);  // a worker, as enrolment lets it in
  Told submit(Command command);
  Outcome done(Command command);  // submits and runs; CHECKs that there was an answer
  std::string create(const std::string& name, const std::function<void(ServiceSpec&)>& edit);  // service id
  Outcome update(const std::string& service_id, const std::function<void(ServiceSpec&)>& edit);
  Outcome remove(const std::string& service_id);
  void update_cluster(const std::function<void(ClusterSpec&)>& edit);                   // CHECKs that it was done
  void update_node(const std::string& id, const std::function<void(NodeSpec&)>& edit);  // likewise

  void read(const std::function<void(const View&)>& reader);
  std::vector<TaskPtr> tasks();
  std::vector<TaskPtr> tasks(TaskState observed);
  ServicePtr service(const std::string& id);
  NodeStatus::State state_of(const std::string& node_id);
  std::string state_digest();
  const Clock* clock() const { return &clock_; }

  ActorFixture actors;
  FaultyLog log;
  FakeExecutor executor;
  FakePlane plane;
  std::vector<Refusal> given_up;
  std::vector<wire::AttachAnswer> attach_answers;
  LogActor log_actor;
  ViewActor view;
  LeadershipActor leadership;
  ForwarderActor forwarder;
  AgentActor agent;
  SessionActor session;
  std::shared_ptr<ManagerEndpoint> endpoint;
  MeshActor mesh;

 private:
  void start();
  void start_log(LogIndex applied);
  void stop();

  FixtureClock clock_{actors};
  ClusterClock cluster_clock_{clock_};
  raft::StoredLog reader_{log};
  std::unique_ptr<CommitSignal> signal_;
  std::unique_ptr<LogDisk> disk_;
  std::shared_ptr<PeerTable> table_ = std::make_shared<PeerTable>();
  WorldPtr world_;
  const std::chrono::nanoseconds restart_grace_;
  std::uint64_t seed_ = 1;
  std::uint64_t commands_ = 0;
};

inline constexpr const char* kNodeId = "node1";
NodeDescription described(const std::string& hostname);
void replicas(ServiceSpec& spec, std::uint64_t count);

}  // namespace skein::test
