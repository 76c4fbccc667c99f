#include "tools/skein/commands/volume_findings.h"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>

#include "events/base/text_encoding.h"
#include "events/domain/backup.h"
#include "events/domain/settings.h"
#include "events/domain/stored_fields.h"
#include "events/domain/volume.h"
#include "runtime/api/json/cluster_volume_json.h"
#include "runtime/system/process.h"
#include "tools/skein/client/cluster_access.h"
#include "tools/skein/commands/volume_requests.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

bool kernel_list_has(const std::string& path, std::string_view text) {
  std::ifstream file{path};
  for (std::string line; std::getline(file, line);)
    if (line.find(text) != std::string::npos) return true;
  return false;
}

bool kernel_offers_btrfs() {
  if (kernel_list_has("/proc/filesystems", "\tbtrfs")) return true;
  utsname names{};
  return ::uname(&names) == 0 &&
         kernel_list_has(std::string{"/lib/modules/"} + names.release + "/modules.dep", "/btrfs.ko");
}

void need_program(const char* program, const char* package, const char* consequence, std::vector<Finding>& into) {
  if (find_program(program).empty())
    into.push_back({true, fmt::format("The program {} is not installed.", program), consequence,
                    fmt::format("install the package {}", package)});
}

void need_btrfs(std::vector<Finding>& into) {
  constexpr const char* kConsequence = "This node cannot own or copy volumes of the driver skein.";
  need_program("btrfs", "btrfs-progs", kConsequence, into);
  if (!kernel_offers_btrfs())
    into.push_back({true, "The kernel has no btrfs.", kConsequence, "install a kernel that has the module btrfs"});
}

bool node_has_pools(Session& session) {
  const auto listed = session.engine().get("/volumes?filters=" + percent_encode(R"({"driver":["skein"]})"));
  return listed && !part(*listed, "Volumes").empty();
}

void add_findings_of_volume(const ShownVolume& shown, const control::Answer& nodes, std::vector<Finding>& into) {
  const ClusterVolume& state = *shown.state;
  const std::string& name = state.spec().name();
  const std::uint64_t missing = missing_copies(shown);
  const std::string problem = volume_problem(shown);
  if (problem.empty() && missing == 0) return;
  const auto is_ready_owner = [&](const Node& node) {
    return node.id() == state.owner() && node.status().state() == NodeStatus::READY;
  };
  const auto count = static_cast<std::uint64_t>(nodes.nodes_size());
  const std::uint64_t wanted = volume::options_of(state).copies;
  // The volume works, and has a copy on every node.
  const bool lacks_only_nodes = missing != 0 && count + missing == wanted && !state.has_opening() &&
                                std::ranges::any_of(nodes.nodes(), is_ready_owner);
  into.push_back({!lacks_only_nodes && !state.removing(),
                  fmt::format("Volume {}: {}", name,
                              problem.empty() ? fmt::format("{} of {} copies are missing", missing, wanted) : problem),
                  missing != 0 ? "Its data is on fewer nodes than you have asked for."
                               : "Its tasks may wait, or its copies may fall behind.",
                  lacks_only_nodes ? fmt::format("add a node, or: skein volume update {} -o copies={}", name, count)
                                   : "skein volume inspect " + name});
}

void add_backup_findings(const control::Answer& volumes, WallTime now, std::vector<Finding>& into) {
  constexpr const char* kConsequence = "A restore would lack the newest data.";
  const Cluster& cluster = volumes.cluster();
  const BackupState runs = singleton_in<Storage>(cluster).backup();
  if (settings::is_on(cluster.spec(), settings::kBackupSecret))
    need_program("restic", "restic", "Backups that need this node fail.", into);
  for (const std::string& problem : backup::problems(cluster, runs, now))
    into.push_back({true, problem, kConsequence, "skein log tail --filter type=BackupEnded"});
  for (const ClusterVolume& state : volumes.volumes())
    if (const std::string problem = backup::problem(cluster, runs, state, now); !problem.empty())
      into.push_back({true, fmt::format("Volume {}: {}", state.spec().name(), problem), kConsequence,
                      "skein log tail --filter type=VolumeBackupEnded"});
}

}  // namespace

std::vector<Finding> volume_findings(Session& session) {
  std::vector<Finding> findings;
  const auto volumes = all_of(access_of(session), control::VOLUMES);
  if (volumes ? !volumes->volumes().empty() : node_has_pools(session)) need_btrfs(findings);
  if (!volumes) return findings;
  add_backup_findings(*volumes, session.console.now(), findings);
  const auto nodes = all_of(access_of(session), control::NODES);
  const auto whole = all_of(access_of(session), control::CLUSTER);  // only this answer has the homes
  if (!nodes || !whole) return findings;
  const Cluster& cluster = whole->cluster();
  if (nodes->nodes_size() > 1 && !singleton_in<Storage>(cluster).volumes().empty() &&
      settings::is_on(cluster.spec(), settings::kVolumesMove))
    need_program("rsync", "rsync", "Plain volumes cannot move to or from this node.", findings);
  if (volumes->volumes().empty()) return findings;
  const VolumeStatusList list = ask_volume_status(session);
  for (const ClusterVolume& state : volumes->volumes())
    add_findings_of_volume({&state, find_volume_status(list, state.id()), nullptr, WallTime{list.now_ns()}}, *nodes,
                           findings);
  return findings;
}

}  // namespace skein::cli
