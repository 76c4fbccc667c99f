// volume move, volume failover, volume update.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/api/json/cluster_volume_json.h"
#include "runtime/query/state_names.h"
#include "tools/skein/commands/volume_move_wait.h"
#include "tools/skein/commands/volume_requests.h"
#include "tools/skein/flags/typed_words.h"

namespace skein::cli {
namespace {

constexpr int kVolumeUpdateAttempts = 3;  // a snapshot may raise the revision between the read and the command

struct VolumeChangeFlags {
  std::string name, node, service, availability;
  std::vector<std::string> options;
  bool cancel = false, detach = false, yes = false;
};

int print_volume_name(Session& session, const std::string& name) {
  session.console.out << name << '\n';
  return kDone;
}

int move_plain_volume(Session& session, const VolumeChangeFlags& flags, const std::string& node_id) {
  Command command;
  MoveLocalVolume& body = *command.mutable_move_local_volume();
  body.set_volume(flags.name);
  body.set_service(flags.service);
  body.set_node_id(node_id);
  body.set_cancel(flags.cancel);
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  if (flags.cancel || flags.detach || outcome->index() == 0) return print_volume_name(session, flags.name);
  return await_move(session, flags.name, nullptr, outcome->index(), node_id);
}

int move_any_volume(Session& session, const VolumeChangeFlags& flags) {
  if (flags.cancel && !flags.node.empty()) return session.misuse("--cancel takes no node");
  const Result<std::string> node_id = node_id_for_volume(session, flags.node);
  if (!node_id) return session.fail(node_id.refusal());
  const Result<ClusterVolume> state = ask_cluster_volume(session, flags.name);
  if (!state && state.refusal().code != Errc::not_found) return session.fail(state.refusal());
  if (!state || !flags.service.empty()) return move_plain_volume(session, flags, *node_id);
  Command command;
  MoveVolume& body = *command.mutable_move_volume();
  body.set_volume_id(state->id());
  body.set_node_id(*node_id);
  body.set_cancel(flags.cancel);
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  if (flags.cancel || flags.detach || outcome->index() == 0) return print_volume_name(session, flags.name);
  return await_move(session, state->spec().name(), &*state, outcome->index(), *node_id);
}

std::string failover_consequence(const ClusterVolume& state, const VolumeStatusList& list, const std::string& node_id) {
  const VolumeCopyStatus* newest = nullptr;
  if (const VolumeStatus* status = find_volume_status(list, state.id()))
    for (const VolumeCopyStatus& copy : status->copies())
      if ((node_id.empty() || copy.node_id() == node_id) && copy.data_at_ns() != 0 &&
          (newest == nullptr || copy.data_at_ns() > newest->data_at_ns()))
        newest = &copy;
  const std::string kept =
      state.owner().empty() ? ""
                            : fmt::format(" If {} has other data, that is kept as a snapshot.", state.owner_hostname());
  if (newest == nullptr) return "The age of the copy is not known: all that it lacks will be missing." + kept;
  return fmt::format("{} has the data of {} ({} ago): what was written later will be missing.{}", newest->hostname(),
                     rfc3339(WallTime{newest->data_at_ns()}), whole_seconds(list.now_ns() - newest->data_at_ns()),
                     kept);
}

int fail_volume_over(Session& session, const VolumeChangeFlags& flags) {
  const Result<std::string> node_id = node_id_for_volume(session, flags.node);
  if (!node_id) return session.fail(node_id.refusal());
  const Result<ClusterVolume> state = ask_cluster_volume(session, flags.name);
  if (!state) return session.fail(state.refusal());
  const std::string consequence = failover_consequence(*state, ask_volume_status(session), *node_id);
  if (const auto status = confirm_volume_change(session, consequence, flags.yes)) return *status;
  Command command;
  command.mutable_fail_over_volume()->set_volume_id(state->id());
  command.mutable_fail_over_volume()->set_node_id(*node_id);
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  if (flags.detach || outcome->index() == 0) return print_volume_name(session, flags.name);
  return await_opening(session, *state, outcome->index(), VolumeOpening::FAILED_OVER, *node_id);
}

Result<void> change_volume_spec(const VolumeChangeFlags& flags, VolumeSpec& spec) {
  std::map<std::string, std::string> options;
  for (const Label& option : spec.options()) options[option.key()] = option.value();
  for (const std::string& typed : flags.options) {
    const std::size_t at = typed.find('=');
    if (at == std::string::npos || at == 0) return invalid("--opt needs KEY=VALUE, or KEY= for the default");
    if (typed.starts_with("from=") && at + 1 != typed.size())
      return invalid("the option from applies only to a new volume; see skein volume restore");
    if (at + 1 == typed.size())
      options.erase(typed.substr(0, at));
    else
      options[typed.substr(0, at)] = typed.substr(at + 1);
  }
  spec.clear_options();
  for (const auto& [key, value] : options) {
    Label& option = *spec.add_options();
    option.set_key(key);
    option.set_value(value);
  }
  if (flags.availability.empty()) return {};
  for (const auto each : {VolumeSpec::ACTIVE, VolumeSpec::PAUSE, VolumeSpec::DRAIN})
    if (flags.availability == volume_availability_name(each)) {
      spec.set_availability(each);
      return {};
    }
  return invalid("--availability must be active, pause or drain");
}

int update_volume_spec(Session& session, const VolumeChangeFlags& flags) {
  if (flags.options.empty() && flags.availability.empty()) return session.misuse("give --opt or --availability");
  for (int attempt = 1;; ++attempt) {
    const Result<ClusterVolume> state = ask_cluster_volume(session, flags.name);
    if (!state) return session.fail(state.refusal());
    Command command;
    UpdateVolume& body = *command.mutable_update_volume();
    body.set_volume_id(state->id());
    body.set_expected_revision(state->revision());
    *body.mutable_spec() = state->spec();
    if (const auto valid = change_volume_spec(flags, *body.mutable_spec()); !valid)
      return session.misuse(valid.refusal().text);
    const auto outcome = session.client->submit(std::move(command));
    if (outcome) return print_volume_name(session, flags.name);
    if (outcome.refusal().code != Errc::out_of_sequence || attempt == kVolumeUpdateAttempts)
      return session.fail(outcome.refusal());
  }
}

}  // namespace

void add_volume_change_commands(CLI::App& parent, Session& session) {
  const auto flags = std::make_shared<VolumeChangeFlags>();
  const auto add = [&](const char* name, const char* help, int (*handler)(Session&, const VolumeChangeFlags&)) {
    CLI::App* command = parent.add_subcommand(name, help);
    command->add_option("volume", flags->name)->required();
    command->callback([flags, handler, &session] {
      session.action = [flags, handler, &session] { return handler(session, *flags); };
    });
    return command;
  };
  CLI::App* move = add("move", "Move a volume and its tasks to another node", move_any_volume);
  move->add_option("node", flags->node)->check(check_not_empty);
  move->add_option("--service", flags->service, "Move the plain volume of this service")->check(check_not_empty);
  move->add_flag("--cancel", flags->cancel, "End the move that is under way");
  move->add_flag("-d,--detach", flags->detach, "Do not wait for the end");
  CLI::App* failover = add("failover", "Continue with a copy of a volume whose owner is lost", fail_volume_over);
  failover->add_option("--node", flags->node, "Use the copy on this node (default: the newest)")
      ->check(check_not_empty);
  failover->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
  failover->add_flag("-d,--detach", flags->detach, "Do not wait for the end");
  CLI::App* update = add("update", "Update a volume of the driver skein", update_volume_spec);
  update->add_option("-o,--opt", flags->options, "Set an option: KEY=VALUE, or KEY= for the default")
      ->allow_extra_args(false);
  update->add_option("--availability", flags->availability, "Availability of the volume: active, pause or drain");
}

}  // namespace skein::cli
