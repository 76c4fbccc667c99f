// ContainerDirectory: the containers on this machine, for reading: list, inspect, logs. No changes (see Executor).
//
// Threads: any at once. Reads the files that the executor keeps beside each container, so it answers for running and
// for ended ones, also after a restart of the daemon.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/container_command.h"
#include "actors/ports/executor.h"
#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/session.pb.h"

namespace skein {

struct ImageConfig;

// One answer of a health check.
struct HealthResult {
  WallTime begun, ended;
  int exit_code = 0;   // -1: it took too long, or could not be run
  std::string output;  // its beginning, or what went wrong
};
struct HealthRecord {
  Health health = Health::starting;
  std::uint64_t failing = 0;      // bad answers in a row
  std::deque<HealthResult> last;  // the last five, oldest first
};

struct ContainerRecord {
  std::string id;    // 64 hex digits
  std::string name;  // task name: <service>.<slot>.<task id>
  std::string task_id;
  std::string image;                                 // as in the spec
  std::string image_id;                              // "sha256:..."
  std::vector<std::string> argv;                     // what runs
  std::shared_ptr<const AssignedTask> task;          // of a standalone container: the common part of its spec
  std::shared_ptr<const StandaloneSpec> standalone;  // null: it runs a task
  WallTime created, started, finished;               // ns 0: not yet
  bool running = false;
  bool paused = false;  // its processes are stopped where they are; it runs all the same
  std::int64_t pid = 0;
  int exit_code = 0;
  bool oom_killed = false;
  std::string error;
  std::string log_path;  // json-file log; empty: another driver
  bool tty = false;
  std::string address;           // on docker_gwbridge
  std::vector<Mount> mounts;     // as mounted; volume sources resolved to names
  std::vector<std::string> env;  // as it really is
  std::string working_dir, user, hostname;
  HealthConfig image_health;           // the image's own check; empty: it has none
  std::optional<HealthRecord> health;  // as this life of the daemon has seen it; unset: no health check
  bool prepared = false;               // has processes, started or not, and its place on the network
  bool ran_before = false;             // it was started before its latest prepare
  RestartState restart;
  std::int64_t shm_bytes = 0;           // the daemon's default when it got its processes; 0: not recorded
  std::vector<Ulimit> default_ulimits;  // likewise
  // Why the daemon leaves it alone: no restarts, health checks or copying of logs. Not saved; empty: it does not.
  std::string set_aside;
  std::shared_ptr<const ImageConfig> image_config;  // not saved; null: its image cannot be read
  bool is_partial = false;  // set aside, and one of its two files was not read; they are not written
};
inline bool is_standalone(const ContainerRecord& container) { return container.standalone != nullptr; }
// Docker counts a container that begins again in a moment among those that run.
inline bool is_up(const ContainerRecord& container) { return container.running || container.restart.waiting; }

struct LogLine {
  bool error_stream = false;  // stderr
  WallTime at;
  std::string text;        // with its newline, if it had one
  bool is_notice = false;  // not of the container: it says that lines are missing here, and every reader gets it
};

struct LogQuery {
  bool out = true, err = true;  // which streams
  bool follow = false;
  std::optional<std::uint64_t> tail;  // the last n lines; unset: all
  WallTime since, until;              // ns 0: unbounded
};

// A position in the log of one container. It never waits for lines, so one thread can read many logs. Threads: one at a
// time.
class LogCursor {
 public:
  enum class Progress : unsigned char {
    more,     // call read() again
    waiting,  // only with follow: call it again when something in folder() has changed
    ended
  };
  virtual ~LogCursor() = default;
  // Reads at most one block of the file and calls `line` for its lines, in order. False from `line` ends the reading.
  virtual Progress read(const std::function<bool(const LogLine&)>& line) = 0;
  virtual std::string folder() const = 0;
};

class ContainerDirectory {
 public:
  virtual ~ContainerDirectory() = default;
  virtual std::vector<ContainerRecord> list() const = 0;
  // Full id, unique prefix, or name. not_found: "No such container: x".
  virtual Result<ContainerRecord> find(const std::string& typed) const = 0;
  // The cursor survives rotation. With follow it ends when the container has ended. A driver that cannot be read back
  // is refused with its name.
  virtual Result<std::unique_ptr<LogCursor>> open_log(const std::string& id, const LogQuery& query) const = 0;
  // Reads open_log() to its end on the caller's thread, or until `line` returns false or `cancelled` returns true.
  Result<void> logs(const std::string& id, const LogQuery& query, const std::function<bool(const LogLine&)>& line,
                    const std::function<bool()>& cancelled) const;
  // The container that runs a task here; not_found if there is none.
  virtual Result<ContainerRecord> of_task(const std::string& task_id) const = 0;

  // `before` is null for a new container, `after` for one that was removed.
  using OnChange = std::function<void(const ContainerRecord* before, const ContainerRecord* after)>;
  // `listener` hears of every change from now on, on the thread that makes it, and must not block. Listeners are called
  // in the order of subscription, and for different containers at once. Releasing the result ends the subscription and
  // waits for calls that are under way, so a listener must not release its own.
  [[nodiscard]] virtual std::shared_ptr<void> subscribe(OnChange listener) const { return (void)listener, nullptr; }
};

}  // namespace skein
