// Processes: starting crun, conmon and cp from a big daemon, cheaply, and knowing a process again after a restart.
//
// Is: spawn (vfork-like clone: no copy of the daemon's page tables), wait, identity of a pid. Is not: a shell.
// Invariants: a child gets /dev/null as stdin and never a pipe as stdout or stderr, because a container's first process
// inherits them through crun and whoever waits for the end of such a pipe waits for ever.
// The exception is a caller that brings its own descriptors and watches the child instead (live exec).
// A child dies with the thread that started it, so a daemon that is killed leaves no half-started program behind. What
// must live on, as conmon does, is detached. A thread of a WorkPool stays as long as it has children, until the pool
// closes. A child has its own session, default signals, and of our descriptors only `sync_fd` or `passed_fds`.
// Threads: any at once. Errors: Errc::fault naming the program.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein {

// What to start, and with what.
struct ProcessSpec {
  std::vector<std::string> argv;             // argv[0] is an absolute path
  std::vector<std::string> extra_env;        // added to a minimal environment (PATH only)
  int mount_namespace = -1;                  // enter this one first; -1: stay
  int sync_fd = -1;                          // becomes descriptor 3 of the child; -1: none
  std::string output_path;                   // stdout and stderr are appended here; empty: /dev/null
  int in_fd = -1, out_fd = -1, err_fd = -1;  // become 0, 1 and 2; -1: as said above
  std::string oom_score_adj = "0";           // a number; empty: the daemon's, for what the node cannot do without
  bool outlives = false;                     // does not die with the thread that started it
  int network_namespace = -1;                // enter this one first; -1: stay
  std::vector<int> passed_fds = {};          // become 3, 4 and so on, in place of sync_fd
  bool is_real_time = false;                 // SCHED_FIFO if the kernel allows it; its children do not inherit that
  std::string folder = {};                   // its working directory; empty: the daemon's
};

// The child's pid; the caller must wait for it.
Result<pid_t> spawn(const ProcessSpec& command);
// Starts a program that is no child of this process, by a double fork. It outlives the daemon, and init waits for it.
Result<pid_t> spawn_detached(const ProcessSpec& command);
// Gives a child with `is_real_time` the normal scheduling policy.
void end_real_time(pid_t pid);
// Waits for the end: the exit code, or 128 + n for signal n.
int wait_for(pid_t pid);
Result<int> run(const ProcessSpec& command);
// Whether the calling thread has started a program that nobody has waited for yet.
bool thread_has_children();

// From /proc/PID/stat.
struct ProcessStat {
  char state = 0;      // as in proc(5); 0: there is no such process
  unsigned flags = 0;  // the kernel's PF_*
  std::uint64_t threads = 0;
  std::uint64_t start_time = 0;
  bool is_unknown = false;  // the file cannot be opened at the moment
};
ProcessStat stat_of_process(pid_t pid);

// Which process a pid is: its start time in clock ticks since boot, 0 if there is no such process (or a zombie).
// Together they name a process for as long as the machine runs, because pids are used again.
std::uint64_t start_time_of(pid_t pid);
struct ProcessName {
  pid_t pid = 0;
  std::uint64_t start_time = 0;
  bool alive() const;  // while /proc cannot be read, true if any process has that pid
};
ProcessName name_process(pid_t pid);
// A descriptor that becomes readable when the process ends; empty if it has gone, or no descriptor is free.
UniqueFd open_process(const ProcessName& name);
UniqueFd open_child(pid_t pid);  // the same for a child that nobody has waited for
// Sends a signal to exactly that process; false if it has gone, or no descriptor is free.
bool signal_process(const ProcessName& name, int signal_number);
bool signal_opened(const UniqueFd& process, int signal_number);  // the result of open_process()

// Those of which an argument is `word`. For words that are unique, as container ids are.
std::vector<ProcessName> processes_naming(const std::string& word);

// Where a program is: among those that came with Skein's archive, else on PATH. Empty if there is none.
std::string find_program(const std::string& name);

}  // namespace skein
