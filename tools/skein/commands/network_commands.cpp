// network create, network rm and node rm: one command each, as docker words them.
#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>
#include <utility>

#include "events/base/text_encoding.h"
#include "tools/skein/commands/removal.h"
#include "tools/skein/flags/labels.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct NetworkFlags {
  std::string name;
  std::string driver = "overlay";
  std::vector<std::string> labels, options, subnets;
  bool attachable = false, internal = false, ingress = false, ipv6 = false;
};

Command command_of(const NetworkFlags& flags) {
  Command command;
  NetworkSpec& spec = *command.mutable_create_network()->mutable_spec();
  spec.set_name(flags.name);
  spec.set_driver(flags.driver);
  spec.set_attachable(flags.attachable);
  spec.set_internal(flags.internal);
  spec.set_ingress(flags.ingress);
  spec.set_ipv6(flags.ipv6);
  put_labels(flags.labels, *spec.mutable_labels());
  put_labels(flags.options, *spec.mutable_driver_options());
  for (const std::string& subnet : flags.subnets) spec.add_ipam()->set_subnet(subnet);
  return command;
}

int create_network(Session& session, const NetworkFlags& flags) {
  if (flags.driver != "overlay")  // with docker, other drivers mean a network of one node
    return session.complain("network driver " + flags.driver +
                            " is not supported by this command; use \"docker network create\"");
  const auto outcome = session.client->submit(command_of(flags));
  if (!outcome) return session.fail(outcome.refusal());
  session.console.out << outcome->object_id() << '\n';
  return kDone;
}

void add_create_network(CLI::App& network, Session& session) {
  CLI::App* create = network.add_subcommand("create", "Create a network of the swarm");
  const auto flags = std::make_shared<NetworkFlags>();
  create->add_option("-d,--driver", flags->driver, "Driver to manage the network")->capture_default_str();
  create->add_option("--label", flags->labels, "Set metadata on a network")->allow_extra_args(false);
  create->add_option("-o,--opt", flags->options, "Set driver specific options")->allow_extra_args(false);
  create->add_option("--subnet", flags->subnets, "Subnet in CIDR format")->allow_extra_args(false);
  create->add_flag("--attachable", flags->attachable, "Enable manual container attachment");
  create->add_flag("--internal", flags->internal, "Restrict external access to the network");
  create->add_flag("--ingress", flags->ingress, "Create swarm routing-mesh network");
  create->add_flag("--ipv6", flags->ipv6, "Enable IPv6 networking");
  create->add_option("network", flags->name)->required();
  create->callback([=, &session] { session.action = [=, &session] { return create_network(session, *flags); }; });
}

struct ConnectFlags {
  std::string network, container, ip;
  std::vector<std::string> aliases;
  bool force = false;
};

int connect(Session& session, const ConnectFlags& flags) {
  Json body{{"Container", flags.container}, {"EndpointConfig", {{"Aliases", flags.aliases}}}};
  if (!flags.ip.empty()) body["EndpointConfig"]["IPAMConfig"] = Json{{"IPv4Address", flags.ip}};
  const auto done = session.engine().post("/networks/" + percent_encode(flags.network) + "/connect", body);
  return done ? kDone : session.fail(done.refusal());
}

int disconnect(Session& session, const ConnectFlags& flags) {
  const Json body{{"Container", flags.container}, {"Force", flags.force}};
  const auto done = session.engine().post("/networks/" + percent_encode(flags.network) + "/disconnect", body);
  return done ? kDone : session.fail(done.refusal());
}

void add_connections(CLI::App& network, Session& session) {
  const auto add = [&](const char* name, const char* help, int (*act)(Session&, const ConnectFlags&)) {
    CLI::App* command = network.add_subcommand(name, help);
    const auto flags = std::make_shared<ConnectFlags>();
    command->add_option("network", flags->network)->required();
    command->add_option("container", flags->container)->required();
    command->callback([=, &session] { session.action = [=, &session] { return act(session, *flags); }; });
    return std::pair{command, flags};
  };
  const auto [in, joined] = add("connect", "Connect a container of this node to a network", connect);
  in->add_option("--alias", joined->aliases, "Add network-scoped alias for the container")->allow_extra_args(false);
  in->add_option("--ip", joined->ip, "IPv4 address (e.g., \"172.30.100.104\")");
  const auto [out, left] = add("disconnect", "Disconnect a container from a network", disconnect);
  out->add_flag("-f,--force", left->force, "Force the container to disconnect from a network");
}

}  // namespace

void add_network_change_commands(CLI::App& network, Session& session) {
  add_create_network(network, session);
  add_connections(network, session);
  CLI::App* remove = network.add_subcommand("rm", "Remove one or more networks")->alias("remove");
  const auto names = std::make_shared<std::vector<std::string>>();
  remove->add_option("networks", *names)->required();
  const Removal removal = [](const control::Answer& answer) {
    Command command;
    command.mutable_remove_network()->set_network_id(answer.networks(0).id());
    return command;
  };
  remove->callback([=, &session] {
    session.action = [=, &session] { return remove_each(session, control::NETWORKS, *names, removal); };
  });
}

void add_node_remove_command(CLI::App& node, Session& session) {
  CLI::App* remove = node.add_subcommand("rm", "Remove one or more nodes from the swarm")->alias("remove");
  const auto names = std::make_shared<std::vector<std::string>>();
  const auto force = std::make_shared<bool>(false);
  remove->add_flag("-f,--force", *force, "Force remove a node from the swarm");
  remove->add_option("nodes", *names)->required();
  const Removal removal = [force](const control::Answer& answer) {
    Command command;
    command.mutable_remove_node()->set_node_id(answer.nodes(0).id());
    command.mutable_remove_node()->set_force(*force);
    return command;
  };
  remove->callback([=, &session] {
    session.action = [=, &session] { return remove_each(session, control::NODES, *names, removal); };
  });
}

}  // namespace skein::cli
