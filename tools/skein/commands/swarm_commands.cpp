// swarm: init, join, leave, join-token, update, ca, unlock, unlock-key.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <istream>
#include <memory>
#include <ostream>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/cluster.h"
#include "tools/skein/client/swarm_update.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/flags/cluster_flags.h"
#include "tools/skein/flags/flag_values.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

using Then = std::function<int()>;

void act(CLI::App& command, Session& session, Then then) {
  command.callback([&session, then = std::move(then)] { session.action = then; });
}

// The address others join at: this node's, as a manager.
std::string manager_address(const EngineClient& engine) {
  auto client = engine;
  const auto info = client.get("/info");
  if (!info) return {};
  const auto node = client.get("/nodes/" + (*info)["Swarm"].value("NodeID", std::string{}));
  return node && node->contains("ManagerStatus") ? (*node)["ManagerStatus"].value("Addr", std::string{}) : "";
}

int print_join_command(Session& session, bool manager) {
  auto engine = session.engine();
  const auto swarm = engine.get("/swarm");
  if (!swarm) return session.fail(swarm.refusal());
  const std::string address = manager_address(engine);
  if (address.empty()) return kDone;
  session.console.out << printable(
      "To add a {} to this swarm, run the following command:\n\n    skein swarm join --token {} {}\n\n",
      manager ? "manager" : "worker", (*swarm)["JoinTokens"][manager ? "Manager" : "Worker"].get<std::string>(),
      address);
  return kDone;
}

void print_unlock_key(Session& session, const std::string& key) {
  session.console.out << "To unlock a swarm manager after it restarts, run the `skein swarm unlock`\n"
                         "command and provide the following key:\n\n    "
                      << key
                      << "\n\nRemember to store this key in a password manager, since without it you\n"
                         "will not be able to restart the manager.\n";
}

Result<std::string> unlock_key(Session& session) {
  const auto key = session.engine().get("/swarm/unlockkey");
  if (!key) return key.refusal();
  return key->value("UnlockKey", std::string{});
}

struct InitFlags {
  control::SwarmInitRequest request;
  std::string availability;
  std::shared_ptr<ClusterFlags> spec;
};

int init(Session& session, InitFlags& flags) {
  const auto availability = parse_availability(flags.availability);
  if (!availability) return session.fail(availability.refusal());
  flags.request.set_availability(*availability);
  *flags.request.mutable_spec() = cluster::default_spec();  // a number left out would count as 0
  if (auto put = flags.spec->apply(*flags.request.mutable_spec()); !put) return session.misuse(put.refusal().text);
  flags.request.set_auto_lock_managers(flags.request.spec().auto_lock_managers());
  const auto node_id = session.client->swarm_init(flags.request);
  if (!node_id) return session.fail(node_id.refusal());
  session.console.out << printable("Swarm initialized: current node ({}) is now a manager.\n\n", *node_id);
  if (const int code = print_join_command(session, false); code != kDone) return code;
  session.console.out << "To add a manager to this swarm, run 'skein swarm join-token manager' and follow the "
                         "instructions.\n";
  if (!flags.request.auto_lock_managers()) return kDone;
  const auto key = unlock_key(session);
  if (!key) return session.fail(key.refusal());
  session.console.out << '\n';
  print_unlock_key(session, *key);
  return kDone;
}

void add_init(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("init", "Initialize a swarm");
  const auto flags = std::make_shared<InitFlags>();
  control::SwarmInitRequest& request = flags->request;
  const auto text = [&](const char* name, std::string* into, const char* help) {
    command->add_option(name, *into, help);
  };
  text("--listen-addr", request.mutable_listen_addr(), "Listen address (format: <ip|interface>[:port])");
  text("--advertise-addr", request.mutable_advertise_addr(), "Advertised address (format: <ip|interface>[:port])");
  text("--data-path-addr", request.mutable_data_path_addr(), "Address or interface for data path traffic");
  text("--availability", &flags->availability, "Availability of the node (active, pause, drain)");
  const auto put_pools = [flags](const std::vector<std::string>& pools) {
    flags->request.mutable_default_addr_pool()->Assign(pools.begin(), pools.end());
  };
  command
      ->add_option_function<std::vector<std::string>>("--default-addr-pool", put_pools,
                                                      "Default address pool in CIDR format")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_option_function<std::uint32_t>(
      "--default-addr-pool-mask-length", [flags](std::uint32_t size) { flags->request.set_subnet_size(size); },
      "Default address pool subnet mask length");
  command->add_option_function<std::uint32_t>(
      "--data-path-port", [flags](std::uint32_t port) { flags->request.set_data_path_port(port); },
      "Port for data path traffic");
  command->add_flag_callback(
      "--force-new-cluster", [flags] { flags->request.set_force_new_cluster(true); },
      "Force create a new cluster from current state");
  flags->spec = ClusterFlags::for_swarm(*command);
  act(*command, session, [=, &session] { return init(session, *flags); });
}

struct JoinFlags {
  std::string token, remote, advertise_addr, data_path_addr, availability;
  std::string listen_addr = "0.0.0.0:2377";  // the route needs one
};

int join(Session& session, const JoinFlags& flags) {
  if (const auto availability = parse_availability(flags.availability); !availability)
    return session.fail(availability.refusal());
  auto engine = session.engine();
  const auto joined = engine.post("/swarm/join", Json{{"ListenAddr", flags.listen_addr},
                                                      {"AdvertiseAddr", flags.advertise_addr},
                                                      {"DataPathAddr", flags.data_path_addr},
                                                      {"RemoteAddrs", Json::array({flags.remote})},
                                                      {"JoinToken", flags.token},
                                                      {"Availability", flags.availability}});
  if (!joined) return session.fail(joined.refusal());
  const auto info = engine.get("/info");
  if (!info) return session.fail(info.refusal());
  session.console.out << "This node joined a swarm as a "
                      << ((*info)["Swarm"].value("ControlAvailable", false) ? "manager" : "worker") << ".\n";
  return kDone;
}

void add_join(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("join", "Join a swarm as a node and/or manager");
  const auto flags = std::make_shared<JoinFlags>();
  command->add_option("--token", flags->token, "Token for entry into the swarm");
  command->add_option("--listen-addr", flags->listen_addr, "Listen address (format: <ip|interface>[:port])");
  command->add_option("--advertise-addr", flags->advertise_addr, "Advertised address (format: <ip|interface>[:port])");
  command->add_option("--data-path-addr", flags->data_path_addr, "Address or interface for data path traffic");
  command->add_option("--availability", flags->availability, "Availability of the node (active, pause, drain)");
  command->add_option("manager", flags->remote)->option_text("host:port")->required();
  act(*command, session, [=, &session] { return join(session, *flags); });
}

void add_leave(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("leave", "Leave the swarm");
  const auto force = std::make_shared<bool>(false);
  command->add_flag("-f,--force", *force, "Force this node to leave the swarm, ignoring warnings");
  act(*command, session, [=, &session] {
    if (auto left = session.client->swarm_leave(*force); !left) return session.fail(left.refusal());
    session.console.out << "Node left the swarm.\n";
    return kDone;
  });
}

Result<void> unchanged(ClusterSpec&) { return {}; }

int join_token(Session& session, const std::string& role, bool rotate, bool quiet) {
  if (role != "worker" && role != "manager") return session.complain("unknown role " + role);
  const bool manager = role == "manager";
  if (rotate) {
    const Rotation rotation{.worker_token = !manager, .manager_token = manager};
    if (auto done = update_swarm(session, unchanged, rotation); !done) return session.fail(done.refusal());
    if (!quiet) session.console.out << "Successfully rotated " << role << " join token.\n\n";
  }
  if (!quiet) return print_join_command(session, manager);
  const auto swarm = session.engine().get("/swarm");
  if (!swarm) return session.fail(swarm.refusal());
  session.console.out << (*swarm)["JoinTokens"][manager ? "Manager" : "Worker"].get<std::string>() << '\n';
  return kDone;
}

void add_join_token(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("join-token", "Manage join tokens");
  struct Flags {
    std::string role;
    bool rotate = false, quiet = false;
  };
  const auto flags = std::make_shared<Flags>();
  command->add_flag("--rotate", flags->rotate, "Rotate join token");
  command->add_flag("-q,--quiet", flags->quiet, "Only display token");
  command->add_option("role", flags->role, "worker or manager")->required();
  act(*command, session, [=, &session] { return join_token(session, flags->role, flags->rotate, flags->quiet); });
}

int update(Session& session, const ClusterFlags& flags, CLI::App& command) {
  if (flags.empty()) {
    session.console.out << Printable::lines(command.help());
    return kDone;
  }
  bool lock_before = false, lock_after = false;
  const auto done = update_swarm(session, [&](ClusterSpec& spec) {
    lock_before = spec.auto_lock_managers();
    auto applied = flags.apply(spec);
    lock_after = spec.auto_lock_managers();
    return applied;
  });
  if (!done) return session.fail(done.refusal());
  session.console.out << "Swarm updated.\n";
  if (lock_before || !lock_after) return kDone;
  const auto key = unlock_key(session);
  if (!key) return session.fail(key.refusal());
  print_unlock_key(session, *key);
  return kDone;
}

void add_update_swarm(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("update", "Update the swarm");
  const auto flags = ClusterFlags::for_swarm(*command);
  act(*command, session, [=, &session] { return update(session, *flags, *command); });
}

int show_unlock_key(Session& session, bool rotate, bool quiet) {
  if (rotate) {
    const auto swarm = session.engine().get("/swarm");
    if (!swarm) return session.fail(swarm.refusal());
    if (!(*swarm)["Spec"]["EncryptionConfig"].value("AutoLockManagers", false))
      return session.complain("cannot rotate because autolock is not turned on");
    if (auto done = update_swarm(session, unchanged, {.unlock_key = true}); !done) return session.fail(done.refusal());
    if (!quiet) session.console.out << "Successfully rotated manager unlock key.\n\n";
  }
  const auto key = unlock_key(session);
  if (!key) return session.fail(key.refusal());
  if (key->empty()) return session.complain("no unlock key is set");
  if (quiet)
    session.console.out << *key << '\n';
  else
    print_unlock_key(session, *key);
  return kDone;
}

void add_reconnect(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("reconnect", "Tell this worker the new address of a manager");
  const auto address = std::make_shared<std::string>();
  command->add_option("address", *address, "HOST[:PORT]")->required();
  act(*command, session, [=, &session] {
    control::RecoverRequest request;
    request.set_step(control::RecoverRequest::RECONNECT);
    request.set_address(*address);
    const auto done = session.client->recover(request);
    if (!done) return session.fail(done.refusal());
    session.console.out << "This node is connected to its swarm.\n";
    return kDone;
  });
}

void add_unlock(CLI::App& swarm, Session& session) {
  act(*swarm.add_subcommand("unlock", "Unlock swarm"), session, [&session] { return unlock_swarm(session); });
  CLI::App* command = swarm.add_subcommand("unlock-key", "Manage the unlock key");
  const auto flags = std::make_shared<std::pair<bool, bool>>();
  command->add_flag("--rotate", flags->first, "Rotate unlock key");
  command->add_flag("-q,--quiet", flags->second, "Only display token");
  act(*command, session, [=, &session] { return show_unlock_key(session, flags->first, flags->second); });
}

}  // namespace

int unlock_swarm(Session& session) {
  auto engine = session.engine();
  const auto info = engine.get("/info");
  if (!info) return session.fail(info.refusal());
  const std::string state = (*info)["Swarm"].value("LocalNodeState", std::string{});
  if (state == "inactive" || state.empty()) return session.complain("Error: This node is not part of a swarm");
  if (state != "locked") return session.complain("Error: swarm is not locked");
  std::string key;
  if (session.console.terminal) session.console.out << "Please enter unlock key: " << std::flush;
  std::getline(session.console.in, key);
  const auto done = engine.post("/swarm/unlock", Json{{"UnlockKey", trimmed(key)}});
  return done ? kDone : session.fail(done.refusal());
}

void add_swarm_commands(CLI::App& app, Session& session) {
  CLI::App* swarm = app.add_subcommand("swarm", "Manage Swarm")->require_subcommand(1);
  add_init(*swarm, session);
  add_join(*swarm, session);
  add_leave(*swarm, session);
  add_join_token(*swarm, session);
  add_update_swarm(*swarm, session);
  add_reconnect(*swarm, session);
  add_unlock(*swarm, session);
  add_swarm_ca_command(*swarm, session);
}

}  // namespace skein::cli
