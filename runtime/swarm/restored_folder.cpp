#include "runtime/swarm/restored_folder.h"

#include <utility>
#include <vector>

#include "actors/plan/node/role_status.h"
#include "events/store/disk_file.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/reachable_managers.h"

namespace skein {
namespace {

// The managers that a backup's node.json names, and the backup's own.
std::vector<wire::ManagerAddress> managers_of_backup(const NodeFile& backup) {
  std::vector<wire::ManagerAddress> managers = backup.managers;
  std::erase_if(managers, [&](const wire::ManagerAddress& manager) { return manager.node_id() == backup.node_id; });
  managers.emplace_back().set_node_id(backup.node_id);
  managers.back().set_addr(backup.manager_addr);
  return managers;
}

}  // namespace

plan::RestoreMode mode_of(RestoreKind kind) {
  if (kind == RestoreKind::drill) return plan::RestoreMode::drill;
  return kind == RestoreKind::replace ? plan::RestoreMode::replace : plan::RestoreMode::unconfirmed;
}

Result<RestoreOutcome> prepare_restore(const std::string& dir, const std::string& advertise_addr, RestoreKind kind,
                                       EnrollClient& client) {
  const std::string path = dir + "/node.json";
  const Result<std::optional<NodeFile>> read = read_node_file(path);
  if (!read) return read.refusal();
  const std::optional<NodeFile>& backup = *read;
  if (!backup) return Refusal{Errc::invalid, path + " is missing in the backup"};
  Result<NodeFile> own = advertise_addr.empty() ? *backup : move_node(*backup, {{}, advertise_addr, {}});
  if (!own) return own.refusal();
  const Result<std::string> roots = read_whole_file(dir + "/certificates/swarm-root-ca.crt");
  if (!roots) return roots.refusal();
  std::vector<wire::ManagerAddress> former = managers_of_backup(*backup);
  RestoreOutcome outcome{kind, {}};
  if (kind != RestoreKind::drill) outcome.working_managers = working_managers(client, former, *roots);
  if (!outcome.working_managers.empty()) {
    if (kind == RestoreKind::replace) return plan::swarm_still_works(outcome.working_managers);
    outcome.kind = RestoreKind::drill;
  }
  own->restored = true;
  if (own->manager_addr != backup->manager_addr) own->original_addr = backup->manager_addr;
  own->managers.clear();
  own->restore = RestoreNote{{mode_of(outcome.kind), {}, false}, std::move(former)};
  if (Result<void> written = write_node_file(path, *own); !written) return written.refusal();
  return outcome;
}

}  // namespace skein
