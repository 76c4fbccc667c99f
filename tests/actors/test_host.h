// TestHost: one node of a test swarm: all its actors on a fake scheduler of their own, its log, containers and kernel
// as data. A process that can be killed, stopped and started again; log, containers and kernel outlive it, and so do
// its certificate, as far as that says its role, and the managers it has heard of.
//
// As in the daemon, a RoleMachine starts and ends the manager half while the rest goes on (test_role.h).
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/agent_actor.h"
#include "actors/agent/mesh_actor.h"
#include "actors/manager/manager_actors.h"
#include "tests/actors/test_disk.h"
#include "tests/actors/test_role.h"
#include "tests/support/actor_fixture.h"
#include "tests/support/fake_executor.h"
#include "tests/support/fake_net.h"
#include "tests/support/fake_plane.h"
#include "tests/support/faulty_log/faulty_log.h"

namespace skein {
class VolumeStore;
}

namespace skein::test {

class TestHost {
 public:
  struct Parts {
    std::string id;
    FakeNet& net;
    const Clock& clock;
    std::uint64_t seed = 0;
    bool any_order = false;  // actors run in an order drawn from the seed
    TestRole::FindManager find_manager;
  };
  explicit TestHost(Parts parts);
  ~TestHost() { kill(); }

  enum class Start : unsigned char { founds, joins, goes_on_alone };
  void start(Start how);  // as what its certificate says. REQUIRES: it does not run
  void kill();            // nothing if it does not run
  void announce_shutdown();
  bool up() const { return actors != nullptr; }
  std::uint64_t life() const { return lives_; }  // of its process; differs in each

  bool manages() const { return manager_ != nullptr; }
  void follow_role(std::chrono::milliseconds now);  // carries out the effects that are due

  // For TestRole.
  void start_agent();
  void start_manager(plan::LogStart how);  // with the log it has
  void stop_manager();
  void replace_log(Term term);  // by an empty one that knows this term

  const std::string& id() const { return parts_.id; }
  std::string addr() const { return parts_.id + ":2377"; }
  const ManagerHandles& manager() const { return manager_->handles(); }  // REQUIRES manages(), as peers() and read()
  PeersPtr peers() const { return manager().table->now(); }
  void read(const std::function<void(const View&)>& reader);

  // Its timers see `time` pass, as its clock runs. A process that is stopped sees all of it when it goes on.
  void pass(std::chrono::milliseconds time);
  void stop() { stopped_ = true; }
  void resume() { stopped_ = false; }
  bool stopped() const { return stopped_; }
  void set_speed(std::uint64_t percent) { speed_ = percent; }
  void set_clock(std::chrono::seconds ahead) { clock_.ahead = ahead; }  // its wall clock, against the true time

  std::unique_ptr<ActorFixture> actors;
  std::shared_ptr<FaultyLog> log;
  TestDisk* disk = nullptr;  // while it manages
  FakeExecutor executor;
  FakePlane plane;
  std::vector<Refusal> given_up;
  NodeRole role = MANAGER;                     // by its certificate
  Term certified_term;                         // likewise
  std::optional<NodeRole> wished;              // by the leader; nothing: none has said so in this life
  std::vector<wire::ManagerAddress> managers;  // where to look for the leader
  // As ManagerParts has them; from the next start on.
  std::uint64_t records_for_snapshot = 50'000;
  RetentionRules retention;
  std::function<void(std::function<void()>)> archive_thread;
  std::uint32_t log_level = kLogLevel;
  std::function<void(const View&)> on_state;
  // Of a restored manager; from the next start on. What other nodes reach, and as in SessionArgs.
  std::function<std::shared_ptr<ManagerEndpoint>(std::shared_ptr<ManagerEndpoint>)> guard_endpoint;
  std::vector<std::string> ignored_managers;
  // From the next start on; they outlive this. Without a store it keeps no volumes.
  VolumeStore* volumes = nullptr;
  Executor* runs_tasks = &executor;  // another one passes its calls on to `executor`

 private:
  struct HostClock final : Clock {
    explicit HostClock(const Clock& true_time) : truth{true_time} {}
    WallTime now() const override { return {truth.now().ns + std::chrono::nanoseconds{ahead}.count()}; }
    std::int64_t steady_ns() const override { return truth.now().ns - 1'600'000'000 * kSecondNs; }
    const Clock& truth;
    std::chrono::seconds ahead{0};
  };

  std::unique_ptr<Rng> make_rng();
  wire::AgentHello hello(bool managing) const;

  Parts parts_;
  HostClock clock_{parts_.clock};
  SessionActor session_;
  std::uint64_t lives_ = 0;
  std::uint64_t drawn_ = 0;
  bool stopped_ = false;
  bool shuts_down_ = false;
  std::uint64_t speed_ = 100;
  std::uint64_t owed_us_ = 0;  // time that passed and that its timers have not seen
  std::unique_ptr<ManagerActors> manager_;
  std::unique_ptr<TestRole> role_;  // while it runs
};

NodeDescription description_of(const std::string& hostname);

}  // namespace skein::test
