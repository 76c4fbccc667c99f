// volume owners, volume release: the nodes that have the data of services (events/domain/volume_homes.h).
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

#include "events/domain/old_copies.h"
#include "events/domain/stored_fields.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/volume_requests.h"
#include "tools/skein/flags/typed_words.h"

namespace skein::cli {
namespace {

std::string expiry_of(const OldVolumeCopy& copy, std::int64_t now_ns) {
  constexpr std::int64_t kHour_ns = 3'600'000'000'000;
  if (!copy.expires()) return "no";
  return fmt::format("in {} h",
                     (std::max<std::int64_t>(copy.used_at_ns() + old_copies::kKeep_ns - now_ns, 0) / kHour_ns) + 1);
}

// Old copies are not in the log, so the past has none. Scripts get the owners alone.
int list_owners(Session& session, const ReadFlags& flags) {
  return list_of_cluster(session, flags, [&](const Cluster& cluster) {
    const bool has_copies = !flags.at && !flags.quiet && flags.format.empty();
    const VolumeStatusList status = has_copies ? ask_volume_status(session) : VolumeStatusList{};
    Listing out{{{"VOLUME", "Name"},
                 {"SERVICE", "Service"},
                 {"NODE", "Node"},
                 {"LEFT BEHIND ON", "LeftBehindOn"},
                 {status.old_copies().empty() ? nullptr : "EXPIRES", "Expires"},
                 {nullptr, "NodeID"}}};
    for (const VolumeHome& home : singleton_in<Storage>(cluster).volumes())
      out.add({home.volume(), home.service(), home.hostname(), home.left_on() == home.hostname() ? "" : home.left_on(),
               "", home.node_id()});
    for (const OldVolumeCopy& copy : status.old_copies())
      out.add({copy.name(), "", "", copy.hostname(), expiry_of(copy, status.now_ns()), ""});
    return out;
  });
}

struct ReleaseFlags {
  std::vector<std::string> volumes;
  std::string service, node;
};

int release_volumes(Session& session, const ReleaseFlags& flags) {
  const Result<std::string> node = node_id_for_volume(session, flags.node);
  if (!node) return session.fail(node.refusal());
  int code = kDone;
  for (const std::string& volume : flags.volumes) {
    Command command;
    command.mutable_release_volume()->set_volume(volume);
    command.mutable_release_volume()->set_service(flags.service);
    command.mutable_release_volume()->set_node_id(*node);
    if (const auto done = session.client->submit(std::move(command)); !done) {
      code = session.fail(done.refusal());
    } else {
      session.console.out << volume << '\n';
    }
  }
  return code;
}

}  // namespace

void add_volume_owner_commands(CLI::App& volume, Session& session) {
  add_list_of_cluster(*volume.add_subcommand("owners", "List the volumes that services own, and their nodes"), session,
                      list_owners);
  CLI::App* release = volume.add_subcommand("release", "Let tasks start without the data that a node has of a volume");
  const auto flags = std::make_shared<ReleaseFlags>();
  release->add_option("--node", flags->node, "Start them on this node, to which you have copied the data")
      ->check(check_not_empty);
  release->add_option("--service", flags->service, "Only the volume of this service")->check(check_not_empty);
  release->add_option("volumes", flags->volumes)->required();
  release->callback([=, &session] { session.action = [=, &session] { return release_volumes(session, *flags); }; });
}

}  // namespace skein::cli
