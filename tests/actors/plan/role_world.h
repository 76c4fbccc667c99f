// RoleWorld: a machine for RoleMachine to run on, as data: a disk, the parts of a process, and what the swarm knows.
//
// perform() carries out one effect, and notes a fault if it must not be carried out now, or if the daemon could not
// start from the disk afterwards.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/role_effect.h"
#include "events/base/rng.h"

namespace skein::test {

struct RoleWorld {
  struct Log {
    Term term = {};
    bool has_cluster = false;  // it holds the founding record
    bool is_backup = false;    // as it was unpacked: a manager that resumes it would vote twice
    bool replaced = false;     // another manager has reported a new cluster
    LogIndex added_at = {};    // Raft counts on it since this record; 0: it does not
  };
  struct Disk {
    std::optional<plan::NodeFile> file = {};
    plan::Certified certificate = {};
    std::optional<Log> log = {};
    bool data_key = false, locked = false, position = false;
  };
  struct Process {
    bool has_key = false, agent = false, watches = false, log_open = false, listens = false, manager = false;
  };

  explicit RoleWorld(std::uint64_t seed) : rng{seed} {}
  plan::EffectResult perform(const plan::RoleEffect& effect);
  void expect(bool holds, const std::string& otherwise);
  bool chance(std::uint64_t percent) { return rng.below(100) < percent; }

  SeededRng rng;
  std::uint64_t failure_percent = 0;  // of effects that can fail
  Disk disk;
  Process process;
  bool has_tasks = false;
  std::string address = "10.0.0.1";  // of the machine
  Term term{1};                      // of the swarm
  LogIndex index{1};
  bool may_erase = false;   // the user has asked to leave, or the node has not been accepted as a member
  bool is_removed = false;  // the swarm has told this process so
  LogIndex demoted_at;      // as the worker's certificate says that waits to be stored
  bool write_failed = false;
  std::vector<std::string> faults;

 private:
  using Kind = plan::RoleEffect::Kind;
  bool fails(Kind kind);
  bool change_folder(const plan::RoleEffect& effect, plan::EffectResult& result);
  bool change_agent(const plan::RoleEffect& effect, plan::EffectResult& result);
  void change_manager(const plan::RoleEffect& effect, plan::EffectResult& result);
  void write_folder(Kind kind);
  void start_manager(const plan::RoleEffect& effect);
  void remove_log();
  plan::LogFacts inspect(const plan::Certified& certificate);

  int folders_ = 0;
};

}  // namespace skein::test
