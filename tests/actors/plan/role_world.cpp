#include "tests/actors/plan/role_world.h"

#include <algorithm>
#include <array>

#include "events/base/epoch.h"

namespace skein::test {

void RoleWorld::expect(bool holds, const std::string& otherwise) {
  if (!holds) faults.push_back(otherwise);
}

bool RoleWorld::fails(Kind kind) {
  constexpr std::array kCanFail{
      Kind::read_node_file, Kind::write_node_file, Kind::create_swarm,     Kind::enroll,
      Kind::unpack_backup,  Kind::submit_founding, Kind::check_key,        Kind::choose_address,
      Kind::find_manager,   Kind::find_working,    Kind::start_agent,      Kind::open_log,
      Kind::listen,         Kind::start_manager,   Kind::prepare_restored, Kind::keep_log_aside};
  return std::ranges::count(kCanFail, kind) != 0 && chance(failure_percent);
}

plan::EffectResult RoleWorld::perform(const plan::RoleEffect& effect) {
  plan::EffectResult result;
  if (fails(effect.kind)) {
    write_failed = write_failed || effect.kind == Kind::write_node_file;
    result.outcome = Refusal{Errc::fault, "planted"};
    return result;
  }
  if (!change_folder(effect, result) && !change_agent(effect, result)) change_manager(effect, result);
  expect(!disk.position || (disk.file && disk.log), "the daemon would not start: a position file without its log");
  expect(!disk.file || !disk.log || disk.data_key, "the daemon would not start: a log without its key");
  return result;
}

void RoleWorld::write_folder(Kind kind) {
  expect(!disk.file && !process.agent, "the folder of a member is overwritten");
  disk = {};
  plan::NodeFile& file = disk.file.emplace();
  file.node_id = "node" + std::to_string(++folders_);
  file.addr = address;
  file.founding = kind == Kind::create_swarm;
  disk.certificate = {kind != Kind::enroll || chance(50) ? MANAGER : WORKER, term, index};
  if (kind != Kind::unpack_backup) return;
  file.restored = true;
  file.restore.emplace().status.mode = static_cast<plan::RestoreMode>(rng.below(3));
  disk.log = Log{.term = term, .has_cluster = true, .is_backup = true};
  disk.data_key = true;
  disk.locked = chance(30);
}

bool RoleWorld::change_folder(const plan::RoleEffect& effect, plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::read_folder:
    case Kind::read_node_file:
      expect(disk.file || effect.kind == Kind::read_folder, "a missing node file is read");
      result.file = disk.file;
      result.locked = disk.locked;
      break;
    case Kind::write_node_file:
      expect(disk.file && disk.file->node_id == effect.file.node_id, "the file of another node is written");
      expect(!disk.file || !disk.file->founding || effect.file.founding || (disk.log && disk.log->has_cluster),
             "a swarm is marked as founded before its log has it");
      expect(effect.file.restored || !disk.log || !disk.log->is_backup, "a plain copy of a manager is on the disk");
      disk.file = effect.file;
      write_failed = false;
      break;
    case Kind::remove_position_file:
      disk.position = false;
      break;
    case Kind::remove_node_file:
      expect(may_erase || !disk.file, "a member's folder is removed");
      expect(!process.agent, "the folder of a running member is removed");
      disk.file.reset();
      break;
    case Kind::remove_folder:
      expect(!disk.file, "a crash could leave a node file without its keys");
      disk = {.position = disk.position};
      process.has_key = false;
      break;
    case Kind::create_swarm:
    case Kind::enroll:
    case Kind::unpack_backup:
      write_folder(effect.kind);
      break;
    case Kind::follow_interface:
    case Kind::choose_address:
      if (effect.file.addr != address || effect.kind == Kind::choose_address) result.file = effect.file;
      if (result.file) result.file->addr = address;
      break;
    default:
      return false;
  }
  return true;
}

bool RoleWorld::change_agent(const plan::RoleEffect& effect, plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::check_key:
      process.has_key = true;
      break;
    case Kind::keep_data_key:
      expect(process.agent, "only a running node has the data key");
      process.has_key = true;
      break;
    case Kind::start_agent:
      expect(!process.agent, "two agents run");
      expect(!disk.locked || process.has_key, "a locked manager is started without its key");
      process.agent = true;
      is_removed = false;
      result.certificate = disk.certificate;
      break;
    case Kind::start_watches:
      expect(process.agent && !process.watches, "watches start without an agent, or twice");
      process.watches = true;
      process.has_key = false;
      break;
    case Kind::find_working:
      if (chance(30)) result.working = {"10.0.0.9:2377"};
      [[fallthrough]];
    case Kind::find_manager:
    case Kind::renew_certificate:
    case Kind::say_goodbye:
      expect(process.agent, "an effect needs the agent half");
      break;
    case Kind::stop_member:
      process = {.has_key = process.has_key};
      break;
    case Kind::remove_tasks:
      expect(!process.agent && (may_erase || !disk.file ||
                                (disk.file->restore && disk.file->restore->status.mode != plan::RestoreMode::replace)),
             "the tasks of a member are removed, and it does not become a drill");
      has_tasks = false;
      break;
    default:
      return false;
  }
  return true;
}

plan::LogFacts RoleWorld::inspect(const plan::Certified& certificate) {
  expect(process.log_open, "a closed log is read");
  const Log log = disk.log.value_or(Log{});
  return {.left_behind = epoch_of(log.term) < epoch_of(certificate.term),
          .replaced = log.replaced,
          .has_member = log.added_at > certificate.index,
          .predates_demotion = chance(5)};
}

void RoleWorld::start_manager(const plan::RoleEffect& effect) {
  expect(process.listens && !process.manager, "a manager starts without its server, or twice");
  if (effect.start == plan::LogStart::found_anew) disk.log->is_backup = false;
  expect(!disk.log->is_backup, "a backup is resumed as it is");
  expect(effect.start != plan::LogStart::found_anew || !disk.file->restore ||
             disk.file->restore->status.mode == plan::RestoreMode::replace,
         "a restore that is not confirmed starts an epoch");
  process.manager = true;
}

void RoleWorld::remove_log() {
  expect(!process.log_open, "an open log is removed");
  if (!disk.log) return;
  expect(!disk.log->replaced, "the log of a replaced cluster is deleted, not kept");
  expect(is_removed || disk.log->added_at <= demoted_at, "a log is deleted that Raft counts on");
  disk.log.reset();
}

void RoleWorld::change_manager(const plan::RoleEffect& effect, plan::EffectResult& result) {
  switch (effect.kind) {
    case Kind::open_log:
      expect(process.agent && !process.log_open, "the log is opened without an agent, or twice");
      if (!disk.log) disk.log = Log{.term = effect.certificate.term};
      disk.data_key = disk.position = process.log_open = true;
      [[fallthrough]];
    case Kind::inspect_log:
      result.log = inspect(effect.certificate);
      return;
    case Kind::listen:
      process.listens = process.log_open;
      return;
    case Kind::prepare_restored:
      if (effect.file.restore->status.mode == plan::RestoreMode::replace) return;
      disk.log->is_backup = false;
      result.restore = effect.file.restore;
      result.restore->status.since = term;
      return;
    case Kind::start_manager:
      return start_manager(effect);
    case Kind::close_log:
      expect(!process.manager, "the log of a running manager is closed");
      process.log_open = process.listens = false;
      return;
    case Kind::keep_log_aside:
      expect(!process.log_open, "an open log is moved");
      return disk.log.reset();
    case Kind::remove_log:
      return remove_log();
    case Kind::remove_data_key:
      disk.data_key = disk.locked = false;
      return;
    default:
      expect(process.manager, "an effect needs the manager half");
      if (effect.kind == Kind::submit_founding) disk.log->has_cluster = true;
      if (effect.kind == Kind::stop_manager) process.manager = false;
      result.managers = result.reachable = 1;
  }
}

}  // namespace skein::test
