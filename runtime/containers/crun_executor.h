// CrunExecutor: the Executor over crun, conmon and overlayfs, and the directory of the containers it made.
//
// Is: one container a task; each step idempotent by task id. Is not: a policy (runners decide), networking (the network
// namespace comes ready made), images (ImageStore).
// Layout: <data_root>/containers/<id>/ (record, bundle, writable layer, log), <data_root>/volumes/<name>/_data,
// <data_root>/output (logs/kept_output.h), <exec_root>/crun (crun's state; emptied by a reboot).
// Invariants: operations on one task take turns, different tasks run at once; containers live on when this object or
// the whole daemon goes; a half-made container of an earlier life is swept up by open(). One that is damaged,
// or has ended the daemon twice, is set aside (stored_containers.h); so are, for a time, a service's spec and a pull.
// Order in Docker's words: what is wrong with image, mounts or options refuses prepare(); what is wrong with the user
// or the program is found there too but told by start(), as "starting container failed: ...", where Docker tells it.
// recover() answers for exits that nobody watched; on_exit is told of those that come later. If it is set after
// recover(), which must have returned, it gets those since then, some perhaps twice. A container that has
// lost its conmon cannot be supervised: it is killed and counts as ended with 137.
// Threads: all calls from any thread; `done` and `told` run on the executor's threads and must not block.
// Linux 5.11 or later, root. Errors: see Executor.
#pragma once
#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "actors/ports/executor.h"
#include "runtime/containers/container_defaults.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"

namespace skein {

class Attempts;
class ImageStore;

// What becomes of a container's volumes without a name of their own when it is removed.
enum class AnonymousVolumes : unsigned char { removed, kept };

inline constexpr int kStartFailedExitCode = 128;  // Docker's, for a container that got no processes

class CrunExecutor final : public Executor {
 public:
  struct Options {
    std::string data_root;  // absolute; images' layers must be on a file system overlayfs can use
    std::string exec_root;  // absolute; on a tmpfs (/run/skein)
    std::string cgroup_parent = "/skein";
    ImageStore* images = nullptr;     // outlives the executor
    ClaimRegistry* claims = nullptr;  // likewise
    std::string node_hostname;        // for templates
    std::size_t workers = 12;         // steps of containers at a time; those that hang do not count
    std::size_t pullers = 3;          // threads for pulls (Docker: max-concurrent-downloads)
    ContainerDefaults defaults;
    std::string crun_path, conmon_path;           // empty: found on PATH
    std::string init_path;                        // empty: docker-init, tini-static or catatonit, whichever there is
    int failure_lines = 10;                       // of a failed task's output that are reported
    std::shared_ptr<Attempts> attempts;           // null: ends of the daemon are not counted
    PluginFolders plugins = no_plugin_folders();  // where volume plugins are found
  };

  static Result<std::unique_ptr<CrunExecutor>> open(Options options);
  // Waits for what is under way. Containers run on.
  ~CrunExecutor() override;

  void prepare(PrepareRequest request, Done done) override;
  void start(const TaskId& task, Done done) override;
  // Also refuses a prepare() of the task that waits for its image (task_pulls.h).
  void stop(const TaskId& task, Done done) override;
  void remove(const TaskId& task, Done done) override;
  void exec_health(const TaskId& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                   std::function<void(Result<int>)> done) override;
  void set_health(const TaskId& task, Health health, std::uint64_t failing) override;
  void on_exit(std::function<void(ContainerExit)> told) override;
  // Called for an image that could not be pulled: stores it, or says why not. Blocks while the one before it runs.
  using ImageFallback = std::function<Result<void>(const std::string& reference, const std::stop_token& stop)>;
  void set_image_fallback(ImageFallback fetch);
  // Called in the place of a pull: stores the image in another way, or calls `pull`. Blocks likewise.
  using ImageSource = std::function<Result<void>(
      const std::string& reference, const std::function<Result<void>()>& pull, const std::stop_token& stop)>;
  void set_image_source(ImageSource get);
  Result<std::vector<FoundContainer>> recover() override;

  // The node's addresses that `--add-host NAME:host-gateway` stands for, in tasks and in standalone containers. Before
  // the first container is made.
  void gateways_are(std::function<std::string()> of_tasks, std::string of_own);

  // The agent that asked for containers has ended: those not made yet never will be, and those being made are in the
  // directory when this returns. Standalone ones are not affected. Waits for no pull.
  void cancel_prepares();
  // Calls cancel_prepares(), stops the pulls of tasks, and removes their containers and kept output. Blocks.
  void remove_tasks();
  // Deletes what the tasks have written, also running ones, and the containers of those that are removed. Blocks.
  Result<void> erase_output(const OutputErasure& order);
  // The daemon ends: stops the pulls of tasks and the sending of logs, and leaves both to the next daemon.
  void suspend();
  // As stop(), for a node that shuts down. A task is marked (ContainerInfo::was_shut_down). A container that is frozen
  // for a volume is killed, because another node may have taken the volume over.
  void shut_down(const TaskId& task, std::chrono::milliseconds grace, Done done);

  // For standalone containers. lay_out() creates everything but processes, and so needs no network.
  void lay_out(PrepareRequest request, Done done);
  // Gives processes to one that has none. Its id, files and volumes stay, also on a refusal.
  void renew(PrepareRequest request, Done done);
  // As remove(), with a choice. A task's anonymous volumes are always removed.
  void remove(const TaskId& task, AnonymousVolumes volumes, Done done);
  // Stores a spec with other networks or another name, and rewrites the container's hosts and resolver files.
  void rewire(PrepareRequest request, Done done);
  // Stores another spec. If the container runs, the kernel gets its limits.
  void change(StandaloneSpec spec, Done done);
  void set_restart(const TaskId& task, const RestartState& state, std::function<void()> done);
  // Records why a container without processes could not get any.
  void fail_start(const TaskId& task, const std::string& why, std::function<void()> done);
  // Runs `work` in the container's lane.
  void after_earlier_calls(const TaskId& task, std::function<void()> work);
  // `ended` is called in the container's lane, before the directory shows the end.
  void on_standalone_end(std::function<void(const std::string& key, ContainerEnd end)> ended);

  // Why containers, services and images are set aside at the moment, a sentence for each.
  std::vector<std::string> set_aside() const;
  Attempts& attempts() const;

  // For the engine API; they live as long as the executor.
  const ContainerDirectory& directory() const;
  LiveContainers& live() const;
  Volumes& volumes() const;

 private:
  class Core;
  explicit CrunExecutor(std::unique_ptr<Core> core);
  std::unique_ptr<Core> core_;
};

}  // namespace skein
