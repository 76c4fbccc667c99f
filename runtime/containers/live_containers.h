// LiveContainers: what people do to containers that run (exec, attach, signals), and what they look at inside them
// (processes, what they use, files).
//
// Is: a port of the engine API. Is not: the executor's steps on tasks (actors/ports/executor.h); a container that is
// killed here ends like any other, and its service replaces it.
// Threads: any at once; start_exec blocks until the runtime has begun. Errors, in Docker's
// words: not_found "No such container: x", "No such exec instance: x"; conflict "container x is not running".
#pragma once
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "events/proto/types.pb.h"
#include "runtime/containers/files/file_changes.h"
#include "runtime/containers/files/file_view.h"

namespace skein {

enum class PauseCause : unsigned char { user, commit, volume, backup };

struct TerminalSize {
  std::uint16_t rows = 0, columns = 0;  // 0: unknown
};

// How a container is asked to end.
struct StopOrder {
  int signal = 0;                          // 0: the spec's, else the image's, else SIGTERM
  std::optional<std::int64_t> grace_ms{};  // until it is killed; unset: the spec's, else ten seconds; below 0: never
};

inline std::int64_t stop_grace_ms(const ContainerSpec& spec) {
  return spec.has_stop_grace_ns() ? spec.stop_grace_ns() / 1'000'000 : 10'000;
}

struct ExecRequest {
  std::vector<std::string> argv;
  std::vector<std::string> env{};     // "KEY=value", on top of the container's
  std::string user{}, working_dir{};  // empty: the container's
  std::string detach_keys{};          // for whoever copies the streams
  bool tty = false, privileged = false;
  bool in = false, out = false, err = false;  // which streams are wanted
  TerminalSize size{};                        // unless whoever starts it says another
};

struct ExecState {
  std::string id, container_id;
  ExecRequest request;
  bool running = false;
  std::optional<int> exit_code;  // unset: has not ended
  pid_t pid = 0;                 // on the host; 0: not known (yet)
};

// The ends of a process's streams that are ours; all of them do not block.
struct ProcessStreams {
  UniqueFd input;          // what the process reads; empty: nothing
  UniqueFd output;         // what it writes; of a terminal: all of it
  UniqueFd error;          // its second stream; empty: there is none of its own
  UniqueFd ended;          // readable once it has ended; empty: the end of its output says so
  bool tagged = false;     // output comes in packets whose first byte is the stream, 2 or 3 (conmon's attach socket)
  UniqueFd first_process;  // with `tagged`: readable once it has ended; output may still follow
};

struct InterfaceCounters {
  std::string name;
  std::uint64_t rx_bytes = 0, rx_packets = 0, rx_errors = 0, rx_dropped = 0;
  std::uint64_t tx_bytes = 0, tx_packets = 0, tx_errors = 0, tx_dropped = 0;
};

// What one kind of operation has done on one disk, in bytes or operations.
struct DiskCounter {
  std::uint32_t major = 0, minor = 0;
  std::string operation;  // "read", "write"; with cgroups v1 "Read", "Write", "Sync" ...
  std::uint64_t count = 0;
};

// CPU quota: periods with work to do, those in which it was used up, and how long processes then waited.
struct Throttling {
  std::uint64_t periods = 0, throttled_periods = 0, throttled_ns = 0;
};

// Counters of one moment, as the kernel's control groups tell them.
struct Usage {
  WallTime at;
  bool unified = false;  // cgroups v2
  std::uint64_t cpu_ns = 0, user_ns = 0, system_ns = 0;
  std::vector<std::uint64_t> each_cpu_ns{};  // v1 only
  Throttling throttling{};
  std::uint64_t host_cpu_ns = 0;  // of the whole machine, since boot
  std::uint32_t cpus = 0;
  std::uint64_t memory_bytes = 0, memory_limit_bytes = 0;
  std::uint64_t memory_peak_bytes = 0;                   // v1 only
  std::uint64_t memory_failures = 0;                     // allocations that met the limit; v2: that met it in vain
  std::map<std::string, std::uint64_t> memory_counters;  // all of memory.stat
  std::uint64_t pids = 0, pids_max = 0;                  // unbounded: 0 with v1, the largest number with v2
  std::vector<DiskCounter> disk_bytes, disk_operations;  // v2: bytes only
  std::vector<InterfaceCounters> interfaces;             // of its own network, not of the node's
};

struct ProcessList {
  std::vector<std::string> titles;  // "PID", "CMD" ...
  std::vector<std::vector<std::string>> processes;
};

class LiveContainers {
 public:
  virtual ~LiveContainers() = default;

  // The new exec's id. It is forgotten after some time, or with its container. exhausted: too many wait for their
  // start.
  virtual Result<std::string> make_exec(const std::string& container, ExecRequest request) = 0;
  // With `attached` unset nobody reads or writes; the process may outlive the daemon. A program that is not there is
  // refused (failed_precondition) and leaves exit code 126 or 127.
  virtual Result<ProcessStreams> start_exec(const std::string& exec, bool attached, TerminalSize size) = 0;
  // For who has seen the process end: until its exit code is there.
  virtual void wait_exec(const std::string& exec) const = 0;
  virtual Result<void> resize_exec(const std::string& exec, TerminalSize size) = 0;
  virtual Result<ExecState> exec(const std::string& exec) const = 0;
  // Of the container with this whole id, those that have not ended.
  virtual std::vector<std::string> exec_ids(const std::string& /*container_id*/) const { return {}; }
  // The one listener hears of every end of an exec from now on, on the thread that sees it, and must not block. With an
  // empty one: once this returns, nobody is told any more.
  using OnExecEnd = std::function<void(const ExecState& exec)>;
  virtual void on_exec_end(OnExecEnd told) { (void)told; }

  // Also before it is started: then nothing of what it says is missed.
  virtual Result<ProcessStreams> attach(const std::string& container) = 0;
  virtual Result<void> resize(const std::string& container, TerminalSize size) = 0;
  virtual Result<void> signal(const std::string& container, int signal_number) = 0;
  // Does not wait for the end; it comes also if nobody waits for it.
  virtual Result<void> stop(const std::string& container, const StopOrder& order) = 0;
  // Stops its processes where they are, or lets them go on. Whatever signal comes lets them go on.
  virtual Result<void> pause(const std::string&, bool /*paused*/) {
    return Refusal{Errc::unimplemented, "pausing containers is not supported"};
  }
  // It stays paused until each cause has ended. That of a commit also ends with the daemon.
  virtual Result<void> pause_for(const std::string& container, PauseCause /*cause*/) { return pause(container, true); }
  virtual Result<void> end_pause(const std::string& container, PauseCause /*cause*/) { return pause(container, false); }
  // Starts a process that ends the pause for a backup when the result is closed, the daemon dies, or after `limit`.
  virtual Result<UniqueFd> guard_backup_pause(const std::string&, std::chrono::seconds /*limit*/) {
    return Refusal{Errc::unimplemented, "pausing containers is not supported"};
  }
  // As the host's ps shows them; its arguments empty: -ef.
  virtual Result<ProcessList> processes(const std::string& container, const std::string& ps_arguments) const = 0;
  virtual Result<Usage> usage(const std::string& container) const = 0;
  // A directory of the host that shows the container's files, while it runs as it sees them.
  virtual Result<std::string> root(const std::string& container) const = 0;
  // The same for copying: with its volumes and binds also while it does not run.
  virtual Result<FileView> files(const std::string& container) const {
    auto path = root(container);
    if (!path) return path.refusal();
    return FileView{std::move(*path)};
  }
  // Its whole root file system, without what is mounted in it.
  virtual Result<FileView> root_files(const std::string& container) const { return files(container); }
  // What it has changed of its image's files: as a list, and as a layer's archive.
  virtual Result<std::vector<FileChange>> changes(const std::string&) const { return std::vector<FileChange>{}; }
  virtual Result<ByteSource> layer(const std::string&) const {
    return Refusal{Errc::unimplemented, "creating images from containers is not supported"};
  }
  // The directory of that archive's files; empty: there is none.
  virtual std::string layer_files(const std::string&) const { return {}; }
  // Of the files it has written or changed; 0 for one that is not there.
  virtual std::uint64_t written_bytes(const std::string& container) const = 0;
};

}  // namespace skein
