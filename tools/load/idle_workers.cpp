// skein_idle_workers: joins COUNT workers to a swarm and keeps a real TLS session for each. They run no tasks.
//
// usage: skein_idle_workers MANAGER:PORT JOIN_TOKEN COUNT
// Prints "ready" when all have joined; ends when its standard input is closed. Measures what idle nodes cost a leader.
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <stdlib.h>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "actors/agent/session_actor.h"
#include "runtime/identity/node_identity.h"
#include "runtime/swarm/node_file.h"
#include "runtime/swarm/swarm_bootstrap.h"
#include "runtime/system/system_ports.h"
#include "runtime/wire/grpc_session_wire.h"

namespace skein {
namespace {

AgentSession::behavior_type no_agent(AgentSession::pointer) {
  return {[](const SessionOpened&) {}, [](const AssignmentsFor&) {}};
}
NetworkFollower::behavior_type no_mesh(NetworkFollower::pointer) {
  return {[](const NetworkChangesFor&) {}};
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
  char name_[32] = "/tmp/skein-idle-XXXXXX";
  std::string path_;
};

struct Worker {
  std::unique_ptr<NodeIdentity> identity;
  std::unique_ptr<GrpcSessionWire> wire;
};

class Workers {
 public:
  Workers(std::string manager, std::string token) : manager_{std::move(manager)}, token_{std::move(token)} {
    world_ = std::make_shared<const World>(World{&clock_, [] { return std::make_unique<SystemRng>(); }, {}});
    agent_ = system_.spawn(no_agent);
    mesh_ = system_.spawn(no_mesh);
  }

  Result<void> join(const Folder& folder, int number) {
    NodeDescription description;
    description.set_hostname(fmt::format("idle{}", number));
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

 private:
  void attend(const NodeFile& file, std::unique_ptr<NodeIdentity> identity, const NodeDescription& description) {
    Worker& worker = workers_.emplace_back();
    worker.identity = std::move(identity);
    worker.wire = std::make_unique<GrpcSessionWire>([own = worker.identity.get()] { return own->credentials(); });
    wire::AgentHello hello;
    *hello.mutable_description() = description;
    hello.set_addr(file.addr);
    spawn_session(system_,
                  {file.node_id, std::move(hello), worker.wire.get(), file.managers, {}, agent_, mesh_, world_});
  }

  const std::string manager_, token_;
  SystemClock clock_;
  SystemRng rng_;
  std::vector<Worker> workers_;
  caf::actor_system_config config_;
  caf::actor_system system_{config_};
  WorldPtr world_;
  AgentSession agent_;
  NetworkFollower mesh_;
};

int run(const std::string& manager, const std::string& token, int count) {
  const Folder folder;
  auto* const workers = new Workers{manager, token};  // never freed: the sessions end with the process
  for (int number = 0; number < count; ++number) {
    if (const Result<void> joined = workers->join(folder, number); !joined) {
      std::fprintf(stderr, "worker %d: %s\n", number, joined.refusal().text.c_str());
      return 1;
    }
  }
  std::puts("ready");
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  return 0;
}

}  // namespace
}  // namespace skein

int main(int argc, char** argv) {
  if (argc != 4) {
    std::fprintf(stderr, "usage: skein_idle_workers MANAGER:PORT JOIN_TOKEN COUNT\n");
    return 2;
  }
  spdlog::set_level(spdlog::level::off);  // it would write to the standard output
  const int status = skein::run(argv[1], argv[2], std::atoi(argv[3]));
  std::_Exit(status);
}
