#include "actors/rehearsal/virtual_copy.h"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/atom.hpp>
#include <caf/exit_reason.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "actors/manager/local_endpoint.h"
#include "actors/rehearsal/copied_manager.h"
#include "actors/rehearsal/simulated_nodes.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kVirtualStep{100};
constexpr int kStepsPerHeartbeat = 10;  // the shortest period that a cluster can have
constexpr int kQuietSteps = 25;         // longer than the leader waits for nodes to stop sending to a task
constexpr int kVirtualStepsMax = 600;

// CAF's scheduler without threads, and its clock that only advances on request.
struct VirtualTimeConfig : caf::actor_system_config {
  VirtualTimeConfig() {
    set("scheduler.policy", caf::atom("testing"));
    set("logger.inline-output", true);
    set("scheduler.max-throughput", std::size_t{64});
  }
};

class ImmediateDisk final : public LogDisk {
 public:
  explicit ImmediateDisk(EventLog& log) : LogDisk{log}, log_{log} {}
  void append(std::shared_ptr<const AppendGroup> group, Done done) override { done(log_.append(*group)); }
  void beside(std::function<void(EventLog&)> work) override { work(log_); }
  void between_appends(std::function<void(EventLog&)> work) override { work(log_); }
  void close() override {}

 private:
  EventLog& log_;
};

class VirtualCopy final : private Clock {
 public:
  explicit VirtualCopy(const Snapshot& state) : state_{state} {}
  ~VirtualCopy() override;
  VirtualCopy(const VirtualCopy&) = delete;
  VirtualCopy& operator=(const VirtualCopy&) = delete;

  Result<void> lead(const std::string& node_id);
  Result<void> run_until_quiet();
  void read(const std::function<void(const View&)>& reader);

 private:
  WallTime now() const override { return {state_.at_ns() + 1 + clock_.now().time_since_epoch().count()}; }
  LogIndex index() const { return manager_->handles().signal->index(); }
  void run_actors() {
    while (scheduler_.has_job()) scheduler_.run_once();
  }
  void step() {
    scheduler_.advance_time(kVirtualStep);
    run_actors();
  }

  const Snapshot& state_;
  std::uint64_t seeds_ = 0;
  std::optional<Refusal> fault_;
  VirtualTimeConfig config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& scheduler_ = static_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  const caf::actor_clock& clock_ = scheduler_.clock();
  SessionActor session_;
  std::unique_ptr<ManagerActors> manager_;
};

// Pending timers keep their actors alive, and the system's destructor would wait for them.
VirtualCopy::~VirtualCopy() {
  if (manager_) manager_->end();
  if (session_) caf::anon_send_exit(session_, caf::exit_reason::user_shutdown);
  run_actors();
  scheduler_.clock().cancel_all();
  run_actors();
}

Result<void> VirtualCopy::lead(const std::string& node_id) {
  ManagerArgs manager = copied_manager(system_, state_, node_id);
  session_ = manager.session;
  manager.parts.log = copied_log(state_);
  manager.disk = std::make_unique<ImmediateDisk>(*manager.parts.log);
  manager.clock = this;
  // A copy of the result has a higher index, so its new tasks get other ids than those of this copy.
  manager.make_rng = [this] {
    return std::make_unique<SeededRng>(SeededRng{state_.index()}.next() ^ SeededRng{~++seeds_}.next());
  };
  manager.give_up = [this](const Refusal& why) { fault_ = why; };
  Result<std::unique_ptr<ManagerActors>> started = ManagerActors::start(system_, std::move(manager));
  if (!started) return started.refusal();
  manager_ = std::move(*started);
  run_actors();
  for (int steps = 0; index().value() <= state_.index(); ++steps) {
    if (steps == kVirtualStepsMax) return fault_.value_or(Refusal{Errc::fault, "the copy's manager does not lead"});
    step();
  }
  return {};
}

Result<void> VirtualCopy::run_until_quiet() {
  SimulatedNodes nodes{make_endpoint(manager_->handles(), nullptr), ready_nodes(state_), *this,
                       SimulatedNodes::Heartbeats::by_caller};
  run_actors();
  for (int steps = 1, quiet = 0; quiet < kQuietSteps && steps <= kVirtualStepsMax; ++steps) {
    const LogIndex before = index();
    if (steps % kStepsPerHeartbeat == 0) nodes.send_heartbeats();
    step();
    quiet = index() == before ? quiet + 1 : 0;
  }
  if (fault_) return *fault_;
  return {};
}

void VirtualCopy::read(const std::function<void(const View&)>& reader) {
  caf::anon_send(manager_->handles().view, ReadView{reader});
  run_actors();
}

}  // namespace

// The manager's node needs no session, so it does not matter whether that node is down.
Result<void> run_to_rest(const Snapshot& state, const std::function<void(const View&)>& reader) {
  const auto manager = std::ranges::find_if(state.nodes(), [](const Node& node) { return node.role() == MANAGER; });
  if (manager == state.nodes().end())
    return Refusal{Errc::failed_precondition, "the cluster had no manager at that time"};
  VirtualCopy copy{state};
  if (Result<void> leads = copy.lead(manager->id()); !leads) return leads;
  if (Result<void> quiet = copy.run_until_quiet(); !quiet) return quiet;
  copy.read(reader);
  return {};
}

}  // namespace skein
