// skein_simulated_workers: joins COUNT workers to a swarm, each with a real TLS session. They have no containers and no
// kernel, and report at once that their assignments and networks are carried out.
//
// usage: skein_simulated_workers MANAGER:PORT JOIN_TOKEN COUNT
// Prints "ready" when all have joined. Then answers each line of its standard input with one line, until that ends:
//   replace N   N more workers join, and the N oldest leave
//   count       running tasks with an even ForceUpdate; with an odd one; sessions that have got all their networks
#include <absl/synchronization/mutex.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <stdlib.h>

#include <array>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/agent/session_actor.h"
#include "actors/base/caf_system.h"
#include "runtime/identity/node_identity.h"
#include "runtime/swarm/node_file.h"
#include "runtime/swarm/swarm_bootstrap.h"
#include "runtime/system/system_ports.h"
#include "runtime/wire/grpc_session_wire.h"

namespace skein {
namespace {

// Of one worker. Its agent writes them, the main thread reads them.
struct Counts {
  std::array<std::atomic<std::int64_t>, 2> running{};
  std::atomic<std::int64_t> sessions{0};
};

struct SimulatedAgentState {
  SimulatedAgentState() = default;  // else CAF would initialize `session` with the actor itself
  static inline const char* name = "simulated agent";
  SessionActor session;
  bool gets_whole = false;  // the last part of complete network changes is still to come
  std::map<std::string, std::pair<TaskReport, std::size_t>> tasks;  // with their place in Counts::running
};

using SimulatedAgent = serves<void(SessionOpened), void(AssignmentsFor), void(NetworkChangesFor)>;
using AgentSelf = SimulatedAgent::stateful_pointer<SimulatedAgentState>;

void carry_out(AgentSelf self, const Assignments& assignments, Counts& counts) {
  auto reports = std::make_shared<std::vector<TaskReport>>();
  for (const AssignedTask& task : assignments.update()) {
    auto& [report, place] = self->state.tasks[task.id()];
    const TaskState wanted = std::min(task.desired(), TASK_SHUTDOWN), before = report.status().state();
    if (before >= wanted) continue;
    place = task.spec().force_update() % 2;
    counts.running.at(place) += (wanted == TASK_RUNNING ? 1 : 0) - (before == TASK_RUNNING ? 1 : 0);
    report.set_task_id(task.id());
    TaskStatus& status = *report.mutable_status();
    status.set_state(wanted);
    status.set_at_ns(SystemClock{}.now().ns);
    status.set_has_container(true);
    status.set_container_id(fmt::format("{:064x}", std::hash<std::string>{}(task.id())));
    reports->push_back(report);
  }
  for (const std::string& id : assignments.remove())
    if (const auto gone = self->state.tasks.extract(id); gone && gone.mapped().first.status().state() == TASK_RUNNING)
      --counts.running.at(gone.mapped().second);
  if (!reports->empty()) self->send(self->state.session, Reports{std::move(reports)});
}

SimulatedAgent::behavior_type simulated_agent(AgentSelf self, Counts* counts) {
  return {
      [self](const SessionOpened& opened) {
        self->state.session = caf::actor_cast<SessionActor>(opened.session);
        auto reports = std::make_shared<std::vector<TaskReport>>();
        for (const auto& [id, task] : self->state.tasks) reports->push_back(task.first);
        if (!reports->empty()) self->send(opened.session, Reports{std::move(reports)});
      },
      [self, counts](const AssignmentsFor& message) { carry_out(self, *message.assignments, *counts); },
      [self, counts](const NetworkChangesFor& message) {
        self->state.gets_whole = self->state.gets_whole || message.changes->complete();
        if (message.changes->more()) return;
        if (std::exchange(self->state.gets_whole, false)) ++counts->sessions;
        self->send(self->state.session, MeshIsTrue{message.changes->index()});
      },
  };
}

// A temporary folder for all certificates.
class Folder {
 public:
  Folder() : path_{::mkdtemp(name_)} {}
  ~Folder() { std::filesystem::remove_all(path_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  std::string of(int number) const { return path_ + "/" + std::to_string(number); }

 private:
  char name_[32] = "/tmp/skein-workers-XXXXXX";
  std::string path_;
};

struct Worker {
  std::unique_ptr<NodeIdentity> identity;
  std::unique_ptr<GrpcSessionWire> wire;
  std::unique_ptr<Counts> counts = std::make_unique<Counts>();
  SessionActor session;
};

class Workers {
 public:
  Workers(std::string manager, std::string token) : manager_{std::move(manager)}, token_{std::move(token)} {
    world_ = std::make_shared<const World>(World{&clock_, [] { return std::make_unique<SystemRng>(); }, {}});
  }

  Result<void> join(const Folder& folder, int count) {
    for (int joined = 0; joined < count; ++joined)
      if (Result<void> done = join_one(folder, static_cast<int>(workers_.size())); !done) return done;
    return {};
  }
  void leave(int count) {
    for (; count > 0 && left_ < workers_.size(); --count) caf::anon_send(workers_[left_++].session, LeaveSwarm{});
  }
  std::string counts() const {
    std::array<std::int64_t, 3> sums{};
    for (std::size_t at = left_; at < workers_.size(); ++at) {
      const Counts& each = *workers_[at].counts;
      sums = {sums[0] + each.running[0], sums[1] + each.running[1], sums[2] + each.sessions};
    }
    return fmt::format("{} {} {}", sums[0], sums[1], sums[2]);
  }

 private:
  Result<void> join_one(const Folder& folder, int number) {
    NodeDescription description;
    description.set_hostname(fmt::format("simulated{}", number));
    const std::string dir = folder.of(number);
    const std::string addr = fmt::format("127.1.{}.{}", number / 250, 1 + number % 250);  // all on the loopback
    const BootstrapParts parts{dir, clock_, rng_, description};
    const Result<NodeRole> joined = join_swarm(parts, {"0.0.0.0:2377", addr, {}, {manager_}, token_});
    if (!joined) return joined.refusal();
    Result<std::unique_ptr<NodeIdentity>> identity = NodeIdentity::open(dir + "/certificates", {});
    if (!identity) return identity.refusal();
    const Result<std::optional<NodeFile>> file = read_node_file(dir + "/node.json");
    if (!file) return file.refusal();
    attend(**file, std::move(*identity), description);
    return {};
  }

  void attend(const NodeFile& file, std::unique_ptr<NodeIdentity> identity, const NodeDescription& description) {
    Worker& worker = workers_.emplace_back();
    worker.identity = std::move(identity);
    worker.wire = std::make_unique<GrpcSessionWire>([own = worker.identity.get()] { return own->credentials(); });
    wire::AgentHello hello;
    *hello.mutable_description() = description;
    hello.set_addr(file.addr);
    const SimulatedAgent agent = system_.spawn(simulated_agent, worker.counts.get());
    worker.session = spawn_session(system_, {file.node_id,
                                             std::move(hello),
                                             worker.wire.get(),
                                             file.managers,
                                             {},
                                             AgentSession{agent},
                                             NetworkFollower{agent},
                                             world_});
  }

  const std::string manager_, token_;
  SystemClock clock_;
  SystemRng rng_;
  std::vector<Worker> workers_;
  std::size_t left_ = 0;  // the first of workers_ that has not left
  SystemConfig config_;
  caf::actor_system system_{config_};
  WorldPtr world_;
};

int run(const std::string& manager, const std::string& token, int count) {
  const Folder folder;
  auto* const workers = new Workers{manager, token};  // never freed: the sessions end with the process
  Result<void> joined = workers->join(folder, count);
  if (joined) std::cout << "ready" << std::endl;
  for (std::string word; joined && std::cin >> word;) {
    if (word == "replace" && std::cin >> count) {
      joined = workers->join(folder, count);
      workers->leave(count);
    }
    std::cout << workers->counts() << std::endl;
  }
  if (!joined) std::fprintf(stderr, "a worker cannot join: %s\n", joined.refusal().text.c_str());
  return joined ? 0 : 1;
}

}  // namespace
}  // namespace skein

int main(int argc, char** argv) {
  if (argc != 4) {
    std::fprintf(stderr, "usage: skein_simulated_workers MANAGER:PORT JOIN_TOKEN COUNT\n");
    return 2;
  }
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as skeind
  spdlog::set_level(spdlog::level::off);                                // it would write to the standard output
  const int status = skein::run(argv[1], argv[2], std::atoi(argv[3]));
  std::_Exit(status);
}
