// Executor: what a runner needs to turn an assigned task into a container on this machine. A port: no CAF here.
//
// Is: create, start, stop, remove, and news of exits. Is not: a policy; it never restarts anything by itself.
// Containers outlive the daemon: a new Executor over the same roots finds them by recover().
//
// Every call returns at once; the work happens on the executor's own threads and `done` is called exactly once, from
// any of them. All calls are idempotent by task id: asking again for what is already so succeeds with the same answer.
// Errors: Refusal texts are what the user sees in `service ps` ("No such image: x", "starting container failed: ...").
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/session.pb.h"

namespace skein {

using AssignedTaskPtr = std::shared_ptr<const AssignedTask>;

enum class Health : unsigned char { starting, healthy, unhealthy };

struct ContainerInfo {
  std::string container_id;           // 64 hex digits
  std::int64_t pid = 0;               // 0 until started
  HealthConfig image_health = {};     // the image's own health check; empty: it has none
  std::optional<int> exit_code = {};  // once it has ended
  bool oom_killed = false;
  std::shared_ptr<const ExactImage> image = {};  // from prepare() and recover(); null: unknown
  bool was_shut_down = false;                    // it was stopped with its node, so its exit code means nothing
};

struct ContainerExit {
  TaskId task;
  int exit_code = 0;  // 128 + n for signal n, as Docker reports it
  bool oom_killed = false;
  WallTime at;
  std::shared_ptr<const TaskFailureDescribed> failure = {};  // of a task that failed; null: nothing was seen
};

// A container that is there although this daemon life did not make it.
struct FoundContainer {
  TaskId task;
  ContainerInfo info;
  bool running = false;
  int exit_code = 0;  // when not running and known
  bool oom_killed = false;
  std::string netns_path;                                    // the sandbox it lives in; empty: none
  std::shared_ptr<const TaskFailureDescribed> failure = {};  // if it failed while nobody watched
  // When it has failed by itself; ns 0: it has not, or a shutdown of the machine may have ended it.
  WallTime failed_at = {};
};

// A file to place into the container: a secret (tmpfs, /run/secrets/NAME) or a config.
struct TaskFile {
  std::string path;  // absolute inside the container
  std::string data;
  std::uint32_t mode = 0444;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  bool secret = false;
  bool templated = false;  // data is a template (runtime/containers/oci/templates.h)
  std::string owner = {};  // "user:group" of the image, in place of uid and gid; empty: both were numbers
};

struct StandaloneSpec;  // runtime/containers/standalone_spec.h

struct PrepareRequest {
  AssignedTaskPtr task;
  std::string netns_path;                      // network namespace made by the NetworkPlane; empty: host network
  std::string resolv_conf;                     // content for /etc/resolv.conf; empty: copy the host's
  std::string hosts = {};                      // likewise for /etc/hosts; empty: written anew
  std::string address;                         // the container's own address, for /etc/hosts; empty: none
  std::vector<std::string> linked_hosts = {};  // further lines for /etc/hosts
  std::vector<std::string> linked_env = {};    // "KEY=value", beside what the container sets itself
  std::vector<std::pair<std::string, std::string>> namespaces = {};  // of others: "pid" -> a path under /proc
  std::string shared_memory = {};                                    // of another one, as /dev/shm; empty: its own
  std::vector<TaskFile> files;
  std::string registry_auth;                              // X-Registry-Auth value for pulling; secret; empty: anonymous
  std::shared_ptr<const StandaloneSpec> standalone = {};  // null for a task; otherwise `task` is its common part
  std::string container_id = {};                          // of a new container; empty: the executor chooses it
};

class Executor {
 public:
  using Done = std::function<void(Result<ContainerInfo>)>;
  virtual ~Executor() = default;

  // Image (pulled if it is not there), root file system, volumes, OCI bundle, `crun create`. Not started.
  virtual void prepare(PrepareRequest request, Done done) = 0;
  virtual void start(const TaskId& task, Done done) = 0;
  // The stop signal (the spec's, else the image's, else SIGTERM), then SIGKILL after the spec's grace. `done` when it
  // has ended; its exit is told by on_exit too.
  virtual void stop(const TaskId& task, Done done) = 0;
  // Ends it if need be and forgets container, root file system and logs.
  virtual void remove(const TaskId& task, Done done) = 0;

  // Runs the health check's command inside; exit code in `done`. Errc::fault if it could not be run or did not end
  // within `timeout_ms`; other errors say nothing of its health (it has ended, or we do).
  virtual void exec_health(const TaskId& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                           std::function<void(Result<int>)> done) = 0;
  // What the checks have come to, for who looks at the container. `failing`: bad answers in a row.
  virtual void set_health(const TaskId&, Health, std::uint64_t /*failing*/) {}

  // `told` is called once for each exit of a started or recovered container. It replaces the previous callback.
  virtual void on_exit(std::function<void(ContainerExit)> told) = 0;
  // The containers of tasks that an earlier life of the daemon left behind. Call it first.
  virtual Result<std::vector<FoundContainer>> recover() = 0;
};

}  // namespace skein
