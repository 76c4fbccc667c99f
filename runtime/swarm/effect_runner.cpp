#include "runtime/swarm/effect_runner.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <filesystem>
#include <utility>

#include "actors/node_actors.h"
#include "events/base/files.h"
#include "events/store/position_file.h"
#include "runtime/swarm/backup.h"
#include "runtime/swarm/backup_check.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/reachable_managers.h"
#include "runtime/swarm/restored_folder.h"
#include "runtime/swarm/swarm_log.h"
#include "runtime/system/host_address.h"
#include "runtime/volumes/drill_volumes.h"
#include "runtime/wire/listen_socket.h"

namespace skein {
namespace {

// Without its folder a node is in no swarm, and the tasks of an earlier one are removed. That must not happen if a
// manager's folder was lost: its log may be the only one.
Result<void> check_never_managed(const std::string& swarm_dir) {
  const std::string path = position_file_of(swarm_dir);
  const std::optional<KnownPosition> known = PositionFile::read(path);
  if (!known) return {};
  return Refusal{Errc::fault,
                 fmt::format("{}/node.json is missing, but this machine was a manager (node and cluster {}) whose "
                             "event log had {} records. Restore the folder; or, to start this node outside the swarm, "
                             "remove {}, then restore a backup or join the swarm again",
                             swarm_dir, known->owner, known->last.index.value(), path)};
}

// Empty: the swarm has no autolock.
std::string present_unlock_key(const AgentServices& agent) {
  const std::shared_ptr<Gateway> gateway = agent.gateway();
  ClusterPtr cluster;
  if (gateway) gateway->read([&cluster](const View& view) { cluster = view.cluster(); });
  if (!cluster || cluster->unlock_key_payload().empty()) return {};
  const Result<std::string> key = gateway->payload(cluster->unlock_key_payload());
  return key ? *key : std::string{};
}

void discard_removed_log(const std::string& swarm_dir) { discard_path(swarm_dir + "/log.removed"); }

// It is renamed first: after a crash, a part of a log would be taken for a damaged one.
Result<void> remove_log(const std::string& swarm_dir) {
  const std::string log = swarm_dir + "/log";
  std::error_code error;
  std::filesystem::remove_all(swarm_dir + "/history", error);
  discard_removed_log(swarm_dir);
  std::filesystem::rename(log, log + ".removed", error);
  if (error && error != std::errc::no_such_file_or_directory)
    return Refusal{Errc::fault, "cannot remove " + log + ": " + error.message()};
  if (Result<void> synced = flush_folder_of(log); !synced) return synced;
  discard_removed_log(swarm_dir);
  return {};
}

bool is_of_drill(const std::string& node_file) {
  const auto file = read_node_file(node_file);
  return file && *file && (*file)->restore && (*file)->restore->status.mode == plan::RestoreMode::drill;
}

template <class T, class Field>
Result<void> store_in(Field& field, Result<T> result) {
  if (!result) return result.refusal();
  field = std::move(*result);
  return {};
}

}  // namespace

plan::EffectResult EffectRunner::perform(const plan::RoleEffect& effect, RequestArguments* arguments) {
  plan::EffectResult result;
  result.outcome = change_folder(effect, arguments, result);
  return result;
}

Result<void> EffectRunner::back_up(const BackupFile& file) const {
  if (Result<void> may = plan::may_back_up(*role_.status().get()); !may) return may;
  const std::shared_ptr<const Running> manager = running();
  const std::shared_ptr<JournaledLog>& log = manager->log;
  if (!log) return plan::nothing_to_back_up();
  const std::string key_before = present_unlock_key(*manager->agent);  // it may be rotated meanwhile
  const auto check = [&](const std::string& copy) -> Result<void> {
    const Result<void> checked = check_manager_files(copy, parts_.dir(), manager->lock->data_key(),
                                                     {key_before, present_unlock_key(*manager->agent)});
    if (checked) return {};
    return Refusal{Errc::fault, "the backup cannot be restored, so keep the earlier ones: " + checked.refusal().text};
  };
  if (Result<void> written = write_backup(parts_.dir(), *log, file, check); !written) return written;
  // The copy has the same damage as the log. It is kept, because the damage may be impossible to repair.
  const std::shared_ptr<LogHeads>& heads = manager->heads;
  if (!heads || !log->check_in_place()) return {};  // the check opens the files by their names
  const Result<VerifiedLog> verified = heads->verify(true, {});
  if (verified || verified.refusal().code != Errc::fault) return {};
  return Refusal{Errc::fault, "the backup is of a damaged log, so keep the earlier ones: " + verified.refusal().text};
}

// ---- the folder ----------------------------------------------------------------------------------------------------

Result<void> EffectRunner::change_folder(const plan::RoleEffect& effect, RequestArguments* arguments,
                                         plan::EffectResult& result) {
  std::error_code ignored;
  switch (effect.kind) {
    case Kind::read_folder:
      return read_folder(result);
    case Kind::read_node_file:
      if (Result<void> read = store_in(result.file, read_node_file(node_file())); !read || result.file) return read;
      return Refusal{Errc::fault, node_file() + " is missing"};
    case Kind::write_node_file:
      return write_node_file(node_file(), effect.file);
    case Kind::follow_interface:
      if (NodeFile moved = effect.file; follow_interface(moved)) result.file = std::move(moved);
      return {};
    case Kind::remove_position_file:
      if (Result<void> gone = PositionFile::remove(position_file_of(parts_.dir())); !gone)
        spdlog::error("log: cannot remove position file error={:?}", gone.refusal().text);
      return {};
    case Kind::remove_node_file:
      if (is_of_drill(node_file()) || noted_drill(parts_.dir()) != 0)
        clear_up_drill(parts_.settings.data_root, parts_.dir(), parts_.executor.volumes());
      std::filesystem::remove(node_file(), ignored);
      (void)flush_folder_of(node_file());  // a node with a failed disk can leave, too
      return {};
    case Kind::remove_folder:
      remove_folder();
      return {};
    case Kind::keep_log_aside:
      return keep_log_aside();
    case Kind::remove_log:
      return remove_log(parts_.dir());
    default:
      return serve_request(effect, arguments, result);
  }
}

Result<void> EffectRunner::read_folder(plan::EffectResult& result) {
  std::error_code ignored;
  std::filesystem::create_directories(parts_.settings.data_root, ignored);
  discard_backup_folders(parts_.dir());
  discard_removed_log(parts_.dir());
  if (Result<void> read = store_in(result.file, read_node_file(node_file())); !read) return read;
  if (!result.file) return check_never_managed(parts_.dir());
  result.locked = KeyLock::is_locked(parts_.dir());
  if (result.locked) found_.reset();  // tasks may end before the unlock
  return {};
}

void EffectRunner::remove_folder() {
  std::error_code error;
  std::filesystem::remove_all(parts_.dir(), error);
  if (error) spdlog::error("swarm: cannot remove folder folder={:?} error={:?}", parts_.dir(), error.message());
  (void)flush_folder_of(parts_.dir());
  kept_key_.reset();
  if (parts_.catalog != nullptr) parts_.catalog->alone();
  if (parts_.entry != nullptr) parts_.entry->clear();
}

Result<void> EffectRunner::keep_log_aside() const {
  const Result<std::string> kept = keep_aside(parts_.dir(), parts_.clock.now());
  if (!kept) return kept.refusal();
  spdlog::warn(
      "swarm: this manager was excluded by --force-new-cluster or a restored backup; its own copy of the log is kept "
      "folder={:?}",
      *kept);
  return {};
}

// ---- requests ------------------------------------------------------------------------------------------------------

Result<void> EffectRunner::serve_request(const plan::RoleEffect& effect, RequestArguments* arguments,
                                         plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::create_swarm:
    case Kind::enroll:
      return bootstrap(effect.kind, *arguments);
    case Kind::unpack_backup:
      return unpack(*arguments);
    case Kind::submit_founding: {
      const Outcome outcome = agent_->gateway()->submit(std::move(arguments->founding), arguments->caller);
      return outcome.code() == 0 ? Result<void>{} : Refusal{static_cast<Errc>(outcome.code()), outcome.text()};
    }
    case Kind::check_key:
      return check_key(arguments->unlock_key);
    case Kind::choose_address: {
      const SwarmInit& typed = arguments->init;
      const Result<void> moved = store_in(
          result.file, move_node(effect.file, {typed.listen_addr, typed.advertise_addr, typed.data_path_addr}));
      return moved ? check_listen_address(result.file->listen_addr) : moved;
    }
    case Kind::find_manager:
      return find_manager(arguments->addr, result);
    case Kind::find_working:
      result.working = working_managers(enrollment_.client, effect.managers, agent_->credentials()->roots_pem);
      return enrollment_.gate.is_closed() ? plan::shutting_down() : Result<void>{};
    default:
      return change_agent(effect, result);
  }
}

Result<void> EffectRunner::bootstrap(Kind kind, RequestArguments& arguments) {
  const std::unique_ptr<Rng> rng = parts_.make_rng();
  const NodeDescription description = parts_.describe(parts_.facts(), {});
  const BootstrapParts parts{parts_.dir(), parts_.clock, *rng, description};
  if (kind == Kind::create_swarm) return store_in(arguments.founding, found_swarm(parts, arguments.init));
  const Result<NodeRole> joined = join_swarm(parts, arguments.join, enrollment_);
  return joined ? Result<void>{} : joined.refusal();
}

// A question that was interrupted says nothing about the managers of the backup.
Result<void> EffectRunner::unpack(RequestArguments& arguments) {
  return unpack_backup(arguments.backup_file, parts_.dir(), [&](const std::string& draft) {
    Result<void> prepared =
        store_in(arguments.restore, prepare_restore(draft, arguments.addr, arguments.restore.kind, enrollment_.client));
    if (prepared && arguments.restore.kind == RestoreKind::drill)
      prepared = check_fit_for_drill(parts_.settings.data_root);
    return enrollment_.gate.is_closed() ? plan::shutting_down() : prepared;
  });
}

Result<void> EffectRunner::check_key(const std::string& key) {
  if (!is_unlock_key(key)) return invalid("invalid key string");
  Result<void> fits = store_in(kept_key_, KeyLock::open(parts_.dir(), key));
  if (fits || fits.refusal().code != Errc::unauthenticated) return fits;
  return Refusal{Errc::unauthenticated, "swarm could not be unlocked: invalid key provided"};
}

Result<void> EffectRunner::find_manager(const std::string& addr, plan::EffectResult& result) {
  const HostPort typed = split_host_port(addr);
  if (typed.host.empty()) return invalid("the address of a manager is needed: HOST[:PORT]");
  result.manager.set_addr(join_host_port(typed.host, typed.port.empty() ? kManagerPort : typed.port));
  const Result<void> found = enrollment_.client.find_majority(result.manager.addr(), agent_->credentials()->roots_pem);
  if (found) return {};
  return Refusal{Errc::unavailable,
                 "no working manager of this swarm is at " + result.manager.addr() + ": " + found.refusal().text};
}

// ---- the agent half ------------------------------------------------------------------------------------------------

Result<void> EffectRunner::change_agent(const plan::RoleEffect& effect, plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::start_agent:
      return start_agent(effect.file, result);
    case Kind::start_watches:
      kept_key_.reset();
      agent_->start_watches(effect.file);
      return {};
    case Kind::renew_certificate:
      agent_->renew_certificate();
      return {};
    case Kind::keep_data_key:
      kept_key_ = agent_->open_key_lock();
      return {};
    case Kind::remove_data_key:
      agent_->remove_data_key();
      return {};
    case Kind::say_goodbye:
      agent_->system().leave();
      return {};
    case Kind::stop_member:
      stop_member();
      return {};
    case Kind::remove_tasks:
      remove_tasks();
      return {};
    default:
      return change_manager(effect, result);
  }
}

Result<void> EffectRunner::start_agent(const NodeFile& file, plan::EffectResult& result) {
  if (!found_) {
    parts_.executor.cancel_prepares();
    if (Result<void> recovered = store_in(found_, parts_.executor.recover()); !recovered) return recovered;
  }
  if (Result<void> opened = store_in(agent_, AgentServices::open(parts_, role_, kept_key_)); !opened) return opened;
  agent_->start(file, *std::exchange(found_, std::nullopt), [this](const std::string& to) { return back_up({to}); });
  running_.set({agent_, nullptr, nullptr});
  result.certificate = certified(agent_->credentials()->self);
  return {};
}

void EffectRunner::stop_member() {
  if (!agent_) return;
  agent_->stop_watches();
  if (manager_) manager_->stop();
  agent_->stop();
  running_.set({});
  manager_.reset();
  agent_.reset();
}

// Standalone containers and their networks stay.
void EffectRunner::remove_tasks() {
  parts_.executor.remove_tasks();
  found_.emplace();
  if (!agent_) unmount_volume_pools(parts_.settings.data_root);
  if (Result<void> cleared = parts_.actors.clear_swarm_networks(); !cleared)
    spdlog::warn("mesh: cannot remove networks error={:?}", cleared.refusal().text);
}

// ---- the manager half ----------------------------------------------------------------------------------------------

Result<void> EffectRunner::change_manager(const plan::RoleEffect& effect, plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::open_log:
      manager_ = std::make_unique<ManagerServices>(parts_, role_, *agent_);
      return store_in(result.log, manager_->open_log(effect.file, effect.certificate));
    case Kind::listen:
      return manager_->listen(effect.file);
    case Kind::prepare_restored:
      return store_in(result.restore, manager_->prepare_restored(effect.file));
    case Kind::start_manager:
      if (Result<void> started = manager_->start(effect.file, effect.start); !started) return started;
      running_.set({agent_, manager_->log(), manager_->heads(), agent_->open_key_lock()});
      return {};
    case Kind::introduce_managers:
      manager_->introduce(effect.managers);
      return {};
    case Kind::count_managers:
      for (const ManagerSeen& manager : agent_->gateway()->managers()) {
        ++result.managers;
        result.reachable += manager.reachable ? 1 : 0;
      }
      return {};
    case Kind::inspect_log:
      result.log = manager_->inspect(effect.certificate);
      return {};
    case Kind::stop_manager:
      manager_->stop();
      return {};
    default:
      CHECK(effect.kind == Kind::close_log, "an effect has no handler");
      running_.set({agent_, nullptr, nullptr});
      manager_.reset();
      return {};
  }
}

}  // namespace skein
