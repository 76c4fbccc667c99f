// RoleEffect: one piece of work that RoleMachine asks for, and its result. The daemon carries it out on its disk and
// network (runtime/swarm/effect_runner.h), the simulations on theirs.
//
// An effect may block, and the process may die between any two. Those marked "fails" can be refused; the others log
// their errors and count as done.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/node_file.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein::plan {

// What a node's certificate says: its role, and how far the issuer had read the log.
struct Certified {
  NodeRole role = WORKER;
  Term term;
  LogIndex index;
};

// How a manager starts with its log.
enum class LogStart : unsigned char {
  resume,      // it takes part again, or waits until the others add it
  found,       // the log is empty, and this node is the first
  found_anew,  // the other managers are lost; it continues alone with all that the log has
};

struct RoleEffect {
  enum class Kind : unsigned char {
    // The folder <data-root>/swarm.
    read_folder,           // fails; gives `file` if there is one, and `locked`
    read_node_file,        // fails, also if there is none; gives `file`
    write_node_file,       // fails; takes `file`
    remove_position_file,  // that file says that a log must exist (events/store/position_file.h)
    remove_node_file,
    remove_folder,
    // With the arguments of the request. The first three write a whole folder, node.json last.
    create_swarm,     // fails; node.json is marked as founding
    enroll,           // fails; asks a manager to accept this node
    unpack_backup,    // fails; node.json is marked as restored
    submit_founding,  // fails; the command that create_swarm has prepared
    check_key,        // fails; keeps the data key that it opens for the next start_agent
    choose_address,   // fails; takes `file`, and gives it with the requested addresses
    find_manager,     // fails; gives `manager`, if a working one is at the requested address
    // Questions.
    follow_interface,  // takes `file`, and gives it if the machine has another address
    find_working,      // fails if it is interrupted; takes `managers`; gives `working`
    count_managers,    // gives `managers` and `reachable`
    inspect_log,       // takes `certificate`; gives `log`
    // The agent half.
    start_agent,    // fails; takes `file`; gives `certificate`
    start_watches,  // takes `file`; of the certificate, the disk, the machine and the managers of a restored backup
    renew_certificate,
    keep_data_key,  // for the next start_agent, which then needs no unlock key
    say_goodbye,    // notifies the leader that this node leaves
    stop_member,    // stops whatever runs of both halves, and closes the log; containers keep running
    remove_tasks,
    // The manager half.
    open_log,            // fails; takes `file` and `certificate`; gives `log`
    listen,              // fails; takes `file`; serves other nodes
    prepare_restored,    // fails; takes `file`; gives `restore`, unless the restore replaces its swarm
    start_manager,       // fails; takes `file` and `start`
    introduce_managers,  // takes `managers`
    stop_manager,        // a leader hands over first
    close_log,
    keep_log_aside,  // fails; moves the log to another folder
    remove_log,
    remove_data_key,
  };

  Kind kind = Kind::read_folder;
  std::uint64_t request = 0;  // that is being served; 0: none
  NodeFile file = {};
  Certified certificate = {};
  LogStart start = LogStart::resume;
  std::vector<wire::ManagerAddress> managers = {};
};

// What an open log says about the certificate of the effect.
struct LogFacts {
  bool left_behind = false;        // the certificate is from a cluster that has replaced the one of this log
  bool replaced = false;           // another manager has reported such a cluster
  bool has_member = false;         // Raft has added this node after the certificate was issued
  bool predates_demotion = false;  // this node was a worker after the certificate was issued
  bool is_incomplete = false;      // it ends before this node became a manager
};

struct EffectResult {
  Result<void> outcome = {};
  std::optional<NodeFile> file = {};
  bool locked = false;
  Certified certificate = {};
  LogFacts log = {};
  std::optional<RestoreNote> restore = {};
  wire::ManagerAddress manager = {};
  std::vector<std::string> working = {};  // addresses of managers that are part of a majority
  std::size_t managers = 0;               // that vote
  std::size_t reachable = 0;
};

}  // namespace skein::plan
