// machine join: makes a swarm of machines, or adds them to the one that there is.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <set>

#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/commands/machine_commands.h"

namespace skein::cli {
namespace {

constexpr long kJoinMaxMs = 60'000;

struct JoinOrder {
  std::vector<std::string> names;
  bool managers = false;
};

// What a machine's engine says of its swarm.
struct SwarmPlace {
  std::string machine{}, address{}, node_id{};
  std::string cluster{};  // empty: it is not a manager, or has no leader
  bool is_member = false, is_manager = false;
};

class SwarmBuilder {
 public:
  SwarmBuilder(MachineRun& run, const JoinOrder& order) : run_{run}, order_{order} {}
  int build();

 private:
  Result<SwarmPlace> look(const std::string& name);
  // A manager of the swarm to join; none: there is no swarm yet.
  Result<SwarmPlace> find_manager();
  Result<void> found(const std::string& name);
  Result<void> join(const std::string& name);
  Result<Json> ask(const std::string& name, const RemoteEngine::Call& call);

  MachineRun& run_;
  const JoinOrder& order_;
  SwarmPlace manager_;
  std::string token_;  // secret
};

Result<Json> SwarmBuilder::ask(const std::string& name, const RemoteEngine::Call& call) {
  const auto machine = run_.open(name);
  if (!machine) return machine.refusal();
  auto engine = run_.engine(**machine);
  return engine ? engine->ask(call) : engine.refusal();
}

Result<SwarmPlace> SwarmBuilder::look(const std::string& name) {
  const auto machine = run_.open(name);
  if (!machine) return machine.refusal();
  const auto address = (*machine)->driver.ip((*machine)->work);
  if (!address) return address.refusal();
  const auto about = ask(name, {.path = "/info", .limit_ms = kJoinMaxMs / 6});
  if (!about) return about.refusal();
  const Json swarm = about->value("Swarm", Json::object());
  SwarmPlace out{.machine = name, .address = *address};
  out.is_member = swarm.value("LocalNodeState", std::string{}) == "active";
  out.is_manager = out.is_member && swarm.value("ControlAvailable", false);
  out.node_id = text_part(swarm, "NodeID");
  if (out.is_manager) out.cluster = text_part(part(swarm, "Cluster"), "ID");
  return out;
}

Result<SwarmPlace> SwarmBuilder::find_manager() {
  SwarmPlace found;
  std::set<std::string> clusters;
  std::string without_leader;               // a manager
  for (const bool named : {true, false}) {  // others count only if no named one is a manager
    for (const std::string& name : named ? order_.names : run_.store().names()) {
      const auto place = look(name);
      if (!place && named) return Refusal{place.refusal().code, name + ": " + place.refusal().text};
      if (place && place->is_manager && place->cluster.empty()) without_leader = name;
      if (!place || place->cluster.empty()) continue;
      if (clusters.insert(place->cluster).second) found = *place;
    }
    if (!clusters.empty()) break;
  }
  if (clusters.empty() && !without_leader.empty())
    return Refusal{Errc::unavailable, "the swarm of " + without_leader + " has no leader; see \"skein status\" there"};
  if (clusters.size() > 1)
    return Refusal{Errc::conflict, "these machines are in different swarms; name one manager, and those that join it"};
  return found;
}

Result<void> SwarmBuilder::found(const std::string& name) {
  const auto place = look(name);
  if (!place) return place.refusal();
  const Json order{{"ListenAddr", "0.0.0.0:2377"}, {"AdvertiseAddr", place->address}};
  const auto done = ask(name, {.method = "POST", .path = "/swarm/init", .body = dump(order), .limit_ms = kJoinMaxMs});
  if (!done) return Refusal{done.refusal().code, name + ": " + done.refusal().text};
  manager_ = *place;
  run_.surroundings().say(name, "Manager of a new swarm");
  return {};
}

Result<void> SwarmBuilder::join(const std::string& name) {
  const auto place = look(name);
  if (!place) return place.refusal();
  if (place->is_member) {
    const auto known = ask(manager_.machine, {.path = "/nodes/" + place->node_id, .limit_ms = kJoinMaxMs});
    if (!known && known.refusal().code == Errc::not_found)
      return Refusal{Errc::conflict, "it is in another swarm than " + manager_.machine +
                                         "; to leave that: skein machine ssh " + name + " docker swarm leave --force"};
    if (!known) return known.refusal();
    const bool stays_worker = order_.managers && !place->is_manager;
    run_.surroundings().say(
        name, stays_worker
                  ? printable("Already a worker. To promote it, type on a manager: docker node promote {}", name)
                  : "Already in a swarm");
    return {};
  }
  const Json order{{"ListenAddr", "0.0.0.0:2377"},
                   {"AdvertiseAddr", place->address},
                   {"RemoteAddrs", Json::array({manager_.address + ":2377"})},
                   {"JoinToken", token_}};
  const auto done = ask(name, {.method = "POST", .path = "/swarm/join", .body = dump(order), .limit_ms = kJoinMaxMs});
  if (!done) return done.refusal();
  run_.surroundings().say(
      name, printable("Joined the swarm of {} as a {}", manager_.machine, order_.managers ? "manager" : "worker"));
  return {};
}

int SwarmBuilder::build() {
  Session& session = run_.session();
  const auto manager = find_manager();
  if (!manager) return session.complain(manager.refusal().text);
  manager_ = *manager;
  if (manager_.machine.empty())
    if (auto made = found(order_.names.front()); !made) return session.complain(made.refusal().text);
  const auto swarm = ask(manager_.machine, {.path = "/swarm", .limit_ms = kJoinMaxMs});
  if (!swarm) return session.complain(swarm.refusal().text);
  token_ = text_part(part(*swarm, "JoinTokens"), order_.managers ? "Manager" : "Worker");
  std::vector<std::string> others = order_.names;
  std::erase(others, manager_.machine);
  return run_.change_names(others, [this](const std::string& name) { return join(name); });
}

}  // namespace

void add_machine_join(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("join", "Make a swarm of machines, or add them to that of the others");
  const auto order = std::make_shared<JoinOrder>();
  command->add_flag("--manager", order->managers, "They join as managers; without it, all but the first are workers");
  command->add_option("machines", order->names)->required();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return SwarmBuilder{run, *order}.build();
    };
  });
}

}  // namespace skein::cli
