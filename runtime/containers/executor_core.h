// CrunExecutor::Core: the parts behind the port and the steps on them. Private to runtime/containers.
//
// Each *_now step runs on a worker thread while it holds the task's turn. Destruction: first the lanes come to rest,
// then the watcher, the pools, the rest.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "runtime/containers/container_table.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/crun_live.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/logs/log_copier.h"
#include "runtime/containers/logs/log_forwarder.h"
#include "runtime/containers/oci/bundle_builder.h"
#include "runtime/containers/processes/cgroup_lock.h"
#include "runtime/containers/processes/cgroups.h"
#include "runtime/containers/processes/crun.h"
#include "runtime/containers/processes/health_checks.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/standalone_spec.h"
#include "runtime/containers/stored_containers.h"
#include "runtime/containers/task_pulls.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein {

class CrunExecutor::Core {
 public:
  static Result<std::unique_ptr<Core>> open(Options options);
  Core(Options options, Cgroups cgroups);
  ~Core();

  void prepare(PrepareRequest request, Done done);
  void cancel_prepares();
  void suspend() {
    pulls_.suspend();
    forwarders_.suspend();
  }
  void remove_tasks();
  Result<void> erase_output(const OutputErasure& order);
  void start(const std::string& task, Done done);
  void stop(const std::string& task, Done done);
  void shut_down(const std::string& task, std::chrono::milliseconds grace, Done done);
  void remove(const std::string& task, AnonymousVolumes volumes, Done done);
  void lay_out(PrepareRequest request, Done done);
  void renew(PrepareRequest request, Done done);
  void rewire(PrepareRequest request, Done done);
  void change(StandaloneSpec spec, Done done);
  void set_restart(const std::string& task, const RestartState& state, std::function<void()> done);
  void fail_start(const std::string& task, const std::string& why, std::function<void()> done);
  void after_earlier_calls(const std::string& task, std::function<void()> work);
  void on_standalone_end(std::function<void(const std::string&, ContainerEnd)> ended) {
    on_standalone_end_.set(std::move(ended));
  }
  void exec_health(const std::string& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                   std::function<void(Result<int>)> done);
  void set_health(const std::string& task, Health health, std::uint64_t failing) {
    table_.set_health(task, health, failing);
  }
  void gateways_are(std::function<std::string()> of_tasks, std::string of_own) {
    builder_.gateways_are(std::move(of_tasks), std::move(of_own));
  }
  void on_exit(std::function<void(ContainerExit)> told);
  void set_image_fallback(ImageFallback fetch);
  void set_image_source(ImageSource get);
  Result<std::vector<FoundContainer>> recover();
  const ContainerTable& table() const { return table_; }
  LiveContainers& live() { return live_; }
  Volumes& volumes() { return volumes_; }
  Attempts& attempts() const { return *options_.attempts; }

 private:
  using Turn = Lanes::Turn;
  // The prepares of tasks since the last cancel_prepares().
  struct Prepares {
    mutable Gate gate;
  };
  struct Order {
    PrepareRequest request;
    Done done;
    std::shared_ptr<const Prepares> prepares;  // null for a standalone container, which gets processes by renew()
  };

  std::string containers_dir() const { return options_.data_root + "/containers"; }
  void load(StoredContainers stored);
  void adopt(Container container);
  void sweep_stray(const std::string& dir);
  FoundContainer resume(Container container);

  void begin(Order order);
  WorkPool& pool_to_create(const PrepareRequest& request);
  void prepare_now(const Order& order, Turn turn);
  void pull_then_make(const Order& order, Turn turn);
  Result<ContainerInfo> make_pulled(const Order& order, const TaskPulls::Outcome& pulled);
  Result<void> pull(const PrepareRequest& request, const std::stop_token& stop);
  Result<void> admit(const AssignedTask& task) const;  // refused: its service's spec is set aside
  Result<ContainerInfo> make(const Order& order, const std::string& image_id);
  // Over a directory that is there; what was written into the root file system before stays, also on a refusal.
  Result<ContainerInfo> make_in_place(const PrepareRequest& request, const Image& image, Container& container,
                                      bool with_processes);
  Result<ContainerInfo> build_in_place(const PrepareRequest& request, const Image& image, Container& container,
                                       bool with_processes);
  Result<ContainerInfo> renew_now(PrepareRequest request);
  void update_links_to(const ContainerRecord& target);
  Result<ContainerInfo> rewire_now(const PrepareRequest& request);
  Result<ContainerInfo> change_now(const StandaloneSpec& spec);
  Result<std::string> open_output(const Container& container);  // returns the file that conmon is to write
  void close_output(const Container& container);
  void create(Container& container);  // the runtime's part; trouble becomes start_error
  Result<ContainerInfo> start_now(const std::string& task);
  struct Started {
    ContainerInfo info;
    ProcessName init;
    std::set<std::uint32_t> ports;
    int looks = 0;
    bool has_routes = false;
  };
  void answer_when_listening(Started started, Done done);
  void stop_now(const std::string& task, const StopOrder& order, Done done);
  Result<ContainerInfo> remove_now(const std::string& task, AnonymousVolumes volumes);
  Result<ContainerInfo> erase_output_now(const std::string& task);
  void wait_for_end(const Container& container);
  void take_down(const Container& container);

  static void postpone_processes(const PrepareRequest& request, Container& container);
  void resume_postponed(const PrepareRequest& request, Container container);  // one of an earlier daemon
  Container with_postponed_processes(Container prepared);                     // trouble becomes start_error
  void release_volumes(const Container& container);  // of other drivers. REQUIRES that its processes end, if it has any
  void release_volumes_of_ended();

  void watch(const Container& container);
  // Records and reports its end. Refused: no descriptor is free; it is then tried again.
  Result<void> settle(const std::string& task, const ProcessName& monitor);
  void report_exit(const ContainerRecord& ended);
  Result<Container> ended(Container container);
  std::shared_ptr<const TaskFailureDescribed> failure_of(const std::string& task) const;  // null: it has not failed
  static void answer_stops(const Container& container, const Result<ContainerInfo>& answer);
  void maintain_files();

  const Options options_;
  const Cgroups cgroups_;
  CgroupLock cgroup_lock_{cgroups_};
  Volumes volumes_;
  Crun crun_;
  BundleBuilder builder_;
  KeptOutput kept_{options_.data_root + "/output",
                   {options_.defaults.kept_output_bytes, options_.defaults.kept_output_ns}};
  ContainerTable table_{kept_};
  LogCopier copier_;
  CallbackSlot<ContainerExit> on_exit_;
  CallbackSlot<const std::string&, ContainerEnd> on_standalone_end_;
  CallbackSlot<const std::string&, const std::stop_token&, Result<void>&> image_fallback_;
  CallbackSlot<const std::string&, const std::function<Result<void>()>&, const std::stop_token&,
               std::optional<Result<void>>&>
      image_source_;
  Published<Prepares> prepares_;
  bool has_resumed_standalone_ = false;     // recover() is called again whenever the node's agent starts
  std::vector<std::string> found_running_;  // tasks, by the last recover(); until the next on_exit()
  WorkPool workers_;
  WorkPool creations_;  // see pool_to_create()
  TaskPulls pulls_;
  Lanes lanes_;
  WorkPool port_checks_{1};  // looks whether started tasks listen, which reads large files of /proc
  Watcher watcher_;
  HealthChecks checks_;
  CrunLive live_;
  LogForwarders forwarders_;
};

}  // namespace skein
