// What the commands that move, restore and snapshot volumes share: look-ups, the confirmation, and the wait.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// A volume of the driver `skein`, by name or whole id. not_found: there is none.
Result<ClusterVolume> ask_cluster_volume(Session& session, const std::string& typed);
Result<std::string> node_id_for_volume(Session& session, const std::string& typed);  // empty for an empty text
VolumeStatusList ask_volume_status(Session& session);                                // empty: no answer

struct SnapshotName {
  std::string volume;
  std::uint64_t number = 0;
};
Result<SnapshotName> parse_snapshot_name(const std::string& typed);  // NAME@NUMBER

// Prints `consequence`, and asks unless `yes`. Returns the exit status if the command must not go on.
std::optional<int> confirm_volume_change(Session& session, const std::string& consequence, bool yes);

// nullopt: the wait goes on. Else the line for a success, or the failure. May see an event again.
using VolumeVerdict = std::function<std::optional<Result<std::string>>(const Event&)>;
// Reads the events of volumes from record `index` on, and shows progress and problems of the volume `name` meanwhile.
// Returns the exit status.
int await_volume(Session& session, const std::string& name, std::uint64_t index, const VolumeVerdict& verdict);
// Until the volume is writable in a new epoch. `node_id`: where that must be; empty: anywhere.
int await_opening(Session& session, const ClusterVolume& state, std::uint64_t index, VolumeOpening::Reason reason,
                  const std::string& node_id);

void add_volume_change_commands(CLI::App& parent, Session& session);    // move, failover, update
void add_volume_snapshot_commands(CLI::App& parent, Session& session);  // snapshot, restore

}  // namespace skein::cli
