// node update, promote and demote.
#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>

#include "tools/skein/commands/node_drain.h"
#include "tools/skein/flags/flag_values.h"
#include "tools/skein/flags/labels.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct NodeFlags {
  std::string node, availability, role;
  std::vector<std::string> label_add, label_rm;
};

Result<NodeSpec> changed(NodeSpec spec, const NodeFlags& flags) {
  if (!flags.availability.empty()) {
    const auto availability = parse_availability(flags.availability);
    if (!availability) return availability.refusal();
    spec.set_availability(*availability);
  }
  if (!flags.role.empty() && flags.role != "worker" && flags.role != "manager")
    return Refusal{Errc::invalid, "invalid Role: \"" + flags.role + "\""};
  if (!flags.role.empty()) spec.set_role(flags.role == "manager" ? MANAGER : WORKER);
  change_labels(flags.label_add, flags.label_rm, *spec.mutable_labels());
  return spec;
}

// Writes the spec back over the version that was read. The node as it was; what went wrong has been printed.
std::optional<Node> change_node(Session& session, const std::string& typed,
                                const std::function<Result<NodeSpec>(const NodeSpec&)>& change) {
  const auto complain = [&](const Refusal& refusal) {
    session.fail(refusal);
    return std::nullopt;
  };
  control::Question question;
  question.set_kind(control::NODES);
  question.add_typed(typed);
  const auto answer = session.ask(question);
  if (!answer) return complain(answer.refusal());
  if (report_missing(session, *answer)) return std::nullopt;
  const Node& node = answer->nodes(0);
  auto spec = change(node.spec());
  if (!spec) return complain(spec.refusal());
  if (spec->SerializeAsString() == node.spec().SerializeAsString()) return node;
  Command command;
  command.mutable_update_node()->set_node_id(node.id());
  command.mutable_update_node()->set_expected_revision(node.revision());
  *command.mutable_update_node()->mutable_spec() = std::move(*spec);
  if (auto outcome = session.client->submit(std::move(command)); !outcome) return complain(outcome.refusal());
  return node;
}

int update_node(Session& session, const NodeFlags& flags) {
  if (!change_node(session, flags.node, [&](const NodeSpec& spec) { return changed(spec, flags); })) return kFailed;
  session.console.out << flags.node << '\n';
  return kDone;
}

int change_roles(Session& session, const std::vector<std::string>& names, NodeRole role) {
  for (const std::string& name : names) {
    const auto node = change_node(session, name, [&](NodeSpec spec) -> Result<NodeSpec> {
      spec.set_role(role);
      return spec;
    });
    if (!node) return kFailed;
    if (node->spec().role() == role)
      session.console.out << "Node " << node->id() << " is already a " << (role == MANAGER ? "manager" : "worker");
    else if (role == MANAGER)
      session.console.out << "Node " << name << " promoted to a manager in the swarm";
    else
      session.console.out << "Manager " << name << " demoted in the swarm";
    session.console.out << ".\n";
  }
  return kDone;
}

void add_role_command(CLI::App& node, Session& session, NodeRole role) {
  CLI::App* command = role == MANAGER
                          ? node.add_subcommand("promote", "Promote one or more nodes to manager in the swarm")
                          : node.add_subcommand("demote", "Demote one or more nodes from manager in the swarm");
  const auto names = std::make_shared<std::vector<std::string>>();
  command->add_option("nodes", *names)->required();
  command->callback([=, &session] { session.action = [=, &session] { return change_roles(session, *names, role); }; });
}

}  // namespace

void add_node_change_commands(CLI::App& node, Session& session) {
  CLI::App* update = node.add_subcommand("update", "Update a node");
  const auto flags = std::make_shared<NodeFlags>();
  update->add_option("--availability", flags->availability, "Availability of the node (active, pause, drain)");
  update->add_option("--role", flags->role, "Role of the node (worker, manager)");
  update->add_option("--label-add", flags->label_add, "Add or update a node label (key=value)")
      ->allow_extra_args(false);
  update->add_option("--label-rm", flags->label_rm, "Remove a node label if exists")->allow_extra_args(false);
  update->add_option("node", flags->node)->required();
  update->callback([=, &session] { session.action = [=, &session] { return update_node(session, *flags); }; });
  add_node_drain_command(node, session);
  add_role_command(node, session, MANAGER);
  add_role_command(node, session, WORKER);
}

}  // namespace skein::cli
