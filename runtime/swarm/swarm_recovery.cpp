// SwarmNode: restoring a backup, confirming that restore, and leading a worker to a manager at a new address.
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>

#include "events/store/disk_file.h"
#include "runtime/swarm/backup.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/reachable_managers.h"
#include "runtime/swarm/swarm_node.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kReconnectTime{40};  // kLeaderMissedAfter, and a round over managers that are silent

std::vector<std::string> find_working(const std::vector<wire::ManagerAddress>& managers, const std::string& roots_pem) {
  EnrollClient client;
  return working_managers(client, managers, roots_pem);
}

Refusal swarm_still_works(const std::vector<std::string>& working) {
  return {Errc::conflict, fmt::format("the swarm of this backup still works (managers at {}), so it is not replaced. "
                                      "To replace it all the same, stop its managers first",
                                      fmt::join(working, ", "))};
}

plan::RestoreMode mode_of(RestoreKind kind) {
  if (kind == RestoreKind::drill) return plan::RestoreMode::drill;
  return kind == RestoreKind::replace ? plan::RestoreMode::replace : plan::RestoreMode::unconfirmed;
}

// The managers that a backup's node.json names, and the backup's own.
std::vector<wire::ManagerAddress> managers_of_backup(const NodeFile& backup) {
  std::vector<wire::ManagerAddress> managers = backup.managers;
  std::erase_if(managers, [&](const wire::ManagerAddress& manager) { return manager.node_id() == backup.node_id; });
  managers.emplace_back().set_node_id(backup.node_id);
  managers.back().set_addr(backup.manager_addr);
  return managers;
}

}  // namespace

// Needs neither the log nor the node's key, which may be locked, nor its certificate, which may have expired.
Result<RestoreOutcome> SwarmNode::prepare_restore(const std::string& dir, const std::string& advertise_addr,
                                                  RestoreKind kind) {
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
  if (kind != RestoreKind::drill) outcome.working_managers = find_working(former, *roots);
  if (!outcome.working_managers.empty()) {
    if (kind == RestoreKind::replace) return swarm_still_works(outcome.working_managers);
    outcome.kind = RestoreKind::drill;
  }
  own->restored = true;
  if (own->manager_addr != backup->manager_addr) own->original_addr = backup->manager_addr;
  own->managers.clear();
  own->restore = RestoreNote{{mode_of(outcome.kind), {}, false}, std::move(former)};
  if (Result<void> written = write_node_file(path, *own); !written) return written.refusal();
  return outcome;
}

Result<RestoreOutcome> SwarmNode::restore(const std::string& file, const std::string& advertise_addr,
                                          RestoreKind kind) {
  const std::lock_guard changing{changing_};
  if (membership() || is_locked()) return Refusal{Errc::unavailable, kAlreadyPart};
  Result<RestoreOutcome> outcome = RestoreOutcome{};
  const Result<void> unpacked = unpack_backup(file, swarm_dir(), [&](const std::string& draft) -> Result<void> {
    outcome = prepare_restore(draft, advertise_addr, kind);
    return outcome ? Result<void>{} : outcome.refusal();
  });
  if (!unpacked) return unpacked.refusal();
  if (Result<void> back = come_back(); !back) {
    forget();
    return back.refusal();
  }
  spdlog::info("swarm: restored from a backup, as the only manager file={:?} kind={}", file,
               plan::name_of(mode_of(outcome->kind)));
  return outcome;
}

// --force-new-cluster on a restored manager says that the swarm of its backup is lost.
Result<void> SwarmNode::confirm_restore(const SwarmMembership& membership, NodeFile& file) {
  if (!file.restore) return {};
  if (file.restore->status.mode == plan::RestoreMode::drill)
    return Refusal{Errc::conflict,
                   "this manager is a drill of a backup, and cannot replace a swarm. To replace one, run \"docker "
                   "swarm leave --force\", then \"skein restore --replace FILE\""};
  std::vector<wire::ManagerAddress> others = file.restore->former;
  const std::string own_addr = membership.file().manager_addr;
  std::erase_if(others, [&](const wire::ManagerAddress& manager) { return manager.addr() == own_addr; });
  if (file.restore->status.gives_way())
    if (const auto working = find_working(others, membership.credentials()->roots_pem); !working.empty())
      return swarm_still_works(working);
  file.restore->status.mode = plan::RestoreMode::replace;
  file.restored = true;  // so that a crash from here on ends in the same way
  return {};
}

Result<void> SwarmNode::reconnect(const std::string& addr) {
  std::unique_lock changing{changing_};
  const auto here = membership();
  if (!here && !is_locked()) return Refusal{Errc::unavailable, "This node is not part of a swarm"};
  if (!here || here->gateway())
    return Refusal{Errc::invalid, "This node is a manager. Managers are told by the manager that replaces their swarm"};
  const HostPort typed = split_host_port(addr);
  if (typed.host.empty()) return Refusal{Errc::invalid, "the address of a manager is needed: HOST[:PORT]"};
  wire::ManagerAddress manager;
  manager.set_addr(join_host_port(typed.host, typed.port.empty() ? kManagerPort : typed.port));
  NodeFile file = here->file();
  const std::string roots = here->credentials()->roots_pem;
  if (Result<void> found = EnrollClient{}.find_majority(manager.addr(), roots); !found)
    return Refusal{Errc::unavailable,
                   "no working manager of this swarm is at " + manager.addr() + ": " + found.refusal().text};
  if (here->attending() && here->why_no_leader().empty() && !find_working(file.managers, roots).empty())
    return Refusal{Errc::conflict, "this node has a working manager, and stays with it"};
  std::erase_if(file.managers, [](const wire::ManagerAddress& known) { return known.node_id().empty(); });
  file.managers.push_back(manager);
  here->stop();
  Result<void> written = write_node_file(swarm_dir() + "/node.json", file);
  if (Result<void> begun = begin_again({}, LogStart::resume); !begun) return begun;
  if (!written) return written;
  const auto restarted = membership();
  changing.unlock();  // containers may start meanwhile
  if (restarted->wait_attending(kReconnectTime)) return {};
  return Refusal{Errc::unavailable,
                 "the manager has not accepted this node yet, which keeps trying: " + restarted->why_no_leader()};
}

}  // namespace skein
