// skein_simulated_workers: joins COUNT workers to a swarm, each with a real TLS session. They have no containers and no
// kernel, and report at once that their assignments and networks are carried out. They ignore the orders to probe other
// machines: the probes of 1,000 nodes would take more than a core.
//
// usage: skein_simulated_workers MANAGER:PORT JOIN_TOKEN COUNT
// Prints "ready" when all have joined. Then answers each line of its standard input with one line, until that ends:
//   join N      N more workers join
//   replace N   N more workers join, and the N oldest leave
//   count       running tasks with an even ForceUpdate; with an odd one; sessions that have got all their networks
// With SPDLOG_LEVEL=info, the sessions log to the standard error.
#include <absl/synchronization/mutex.h>
#include <fmt/format.h>
#include <spdlog/cfg/env.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <stdlib.h>

#include <array>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/agent/session_actor.h"
#include "actors/base/caf_system.h"
#include "events/store/log_level.h"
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

class WithoutWatchOrders final : public Sink<wire::ToAgent> {
 public:
  explicit WithoutWatchOrders(ToAgentSink next) : next_{std::move(next)} {}
  void put(std::shared_ptr<const wire::ToAgent> message) override {
    if (!message->has_watch_nodes()) next_->put(std::move(message));
  }
  void end(const Refusal& why) override { next_->end(why); }

 private:
  const ToAgentSink next_;
};

// It is a prober, so that the leader makes those orders as for a real node.
class WorkerWire final : public SessionWire, public TcpProber {
 public:
  explicit WorkerWire(CredentialsSource credentials) : real_{std::move(credentials)} {}
  FromAgentSink dial(const std::string& addr, ToAgentSink told) override {
    return real_.dial(addr, std::make_shared<WithoutWatchOrders>(std::move(told)));
  }
  FromAgentSink dial_through(const std::string& addr, ToAgentSink told) override {
    return real_.dial_through(addr, std::make_shared<WithoutWatchOrders>(std::move(told)));
  }

 private:
  GrpcSessionWire real_;
};

struct Worker {
  std::unique_ptr<NodeIdentity> identity;
  std::unique_ptr<WorkerWire> wire;
  std::unique_ptr<Counts> counts = std::make_unique<Counts>();
  SessionActor session;
};

class Workers {
 public:
  Workers(std::string manager, std::string token) : manager_{std::move(manager)}, token_{std::move(token)} {
    world_ = std::make_shared<const World>(World{&clock_, [] { return std::make_unique<SystemRng>(); }, {}});
  }

  // join_swarm() blocks, so each of those that join at the same time has a thread.
  Result<void> join(const Folder& folder, int count) {
    std::deque<std::future<Result<NodeRole>>> joining;
    const int end = static_cast<int>(workers_.size()) + count;
    for (int next = end - count; next < end || !joining.empty(); joining.pop_front()) {
      for (; next < end && joining.size() < kJoinsAtOnce; ++next)
        joining.push_back(std::async(std::launch::async, [this, &folder, next] { return join_one(folder, next); }));
      if (const Result<NodeRole> joined = joining.front().get(); !joined) return joined.refusal();
      if (Result<void> started = start_next(folder); !started) return started;
    }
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
  static constexpr std::size_t kJoinsAtOnce = 8;
  static constexpr int kJoinTriesMax = 5;  // on a busy machine, a handshake may time out

  static NodeDescription description_of(int number) {
    NodeDescription description;
    description.set_hostname(fmt::format("simulated{}", number));
    description.set_log_level(kLogLevel);
    return description;
  }

  Result<NodeRole> join_one(const Folder& folder, int number) {
    const std::string addr = fmt::format("127.1.{}.{}", number / 250, 1 + number % 250);  // all on the loopback
    SystemRng rng;
    for (int tries = 1;; ++tries) {
      Result<NodeRole> joined = join_swarm({folder.of(number), clock_, rng, description_of(number)},
                                           {"0.0.0.0:2377", addr, {}, {manager_}, token_});
      if (joined || joined.refusal().code != Errc::unavailable || tries == kJoinTriesMax) return joined;
    }
  }

  Result<void> start_next(const Folder& folder) {
    const int number = static_cast<int>(workers_.size());
    const std::string dir = folder.of(number);
    Result<std::unique_ptr<NodeIdentity>> identity = NodeIdentity::open(dir + "/certificates", {});
    if (!identity) return identity.refusal();
    const Result<std::optional<NodeFile>> file = read_node_file(dir + "/node.json");
    if (!file) return file.refusal();
    attend(**file, std::move(*identity), description_of(number));
    return {};
  }

  void attend(const NodeFile& file, std::unique_ptr<NodeIdentity> identity, const NodeDescription& description) {
    Worker& worker = workers_.emplace_back();
    worker.identity = std::move(identity);
    worker.wire = std::make_unique<WorkerWire>([own = worker.identity.get()] { return own->credentials(); });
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
    if ((word == "join" || word == "replace") && std::cin >> count) {
      joined = workers->join(folder, count);
      if (word == "replace") workers->leave(count);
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
  spdlog::set_default_logger(spdlog::stderr_logger_mt("workers"));
  spdlog::set_level(spdlog::level::off);
  spdlog::cfg::load_env_levels();
  const int status = skein::run(argv[1], argv[2], std::atoi(argv[3]));
  std::_Exit(status);
}
