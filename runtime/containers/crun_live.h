// CrunLive: LiveContainers over the executor's table, crun, conmon's sockets and the kernel's control groups.
//
// Private to runtime/containers; the executor owns it. Threads: any at once.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "runtime/containers/container_table.h"
#include "runtime/containers/exec_table.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"
#include "runtime/containers/pause_causes.h"
#include "runtime/containers/processes/cgroups.h"

namespace skein {

class CrunLive final : public LiveContainers {
 public:
  CrunLive(ContainerTable& table, const Cgroups& cgroups, const Crun& crun, Watcher& watcher, Volumes& volumes)
      : table_{table}, cgroups_{cgroups}, crun_{crun}, watcher_{watcher}, volumes_{volumes}, execs_{crun, watcher} {}

  Result<std::string> make_exec(const std::string& container, ExecRequest request) override;
  Result<ProcessStreams> start_exec(const std::string& exec, bool attached, TerminalSize size) override;
  void wait_exec(const std::string& exec) const override { execs_.wait(exec); }
  Result<void> resize_exec(const std::string& exec, TerminalSize size) override { return execs_.resize(exec, size); }
  Result<ExecState> exec(const std::string& exec) const override { return execs_.state(exec); }
  std::vector<std::string> exec_ids(const std::string& container_id) const override { return execs_.ids(container_id); }
  void forget_execs(const std::string& container_id) { execs_.forget_container(container_id); }
  void on_exec_end(OnExecEnd told) override { execs_.on_end(std::move(told)); }

  Result<ProcessStreams> attach(const std::string& container) override;
  Result<void> resize(const std::string& container, TerminalSize size) override;
  Result<void> signal(const std::string& container, int signal_number) override;
  Result<void> stop(const std::string& container, const StopOrder& order) override;
  Result<void> pause(const std::string& container, bool paused) override;
  Result<void> pause_for(const std::string& container, PauseCause cause) override;
  Result<void> end_pause(const std::string& container, PauseCause cause) override;
  Result<UniqueFd> guard_backup_pause(const std::string& container, std::chrono::seconds limit) override;
  Result<ProcessList> processes(const std::string& container, const std::string& ps_arguments) const override;
  Result<Usage> usage(const std::string& container) const override;
  Result<std::string> root(const std::string& container) const override;
  Result<FileView> files(const std::string& container) const override;
  Result<FileView> root_files(const std::string& container) const override;
  Result<std::vector<FileChange>> changes(const std::string& container) const override;
  Result<ByteSource> layer(const std::string& container) const override;
  std::string layer_files(const std::string& container) const override;
  std::uint64_t written_bytes(const std::string& container) const override;
  void stop(const Container& container, const StopOrder& order);  // REQUIRES that it runs
  bool kill(const Container& container);                          // false: it had ended
  void recover_pause(const Container& container);                 // of an earlier daemon
  bool is_paused_for(const Container& container, PauseCause cause) const { return causes_of(container).has(cause); }

 private:
  bool send(const Container& container, int signal_number);  // false: it had ended
  void resume(const Container& container);                   // if it is paused
  bool send_later(const Container& container, int signal_number);
  Result<void> freeze(const Container& container);
  Result<void> thaw(const Container& container);
  Result<void> end_pause(const Container& container, PauseCause cause);
  PauseCauses causes_of(const Container& container) const { return PauseCauses{crun_.folder(container.record.id)}; }
  bool has_frozen_volume(const Container& container) const;
  Result<std::string> directory_of(const std::string& typed) const;
  Result<Container> running(const std::string& typed) const;  // conflict: "container x is not running"
  // Likewise, and one that has not been started: `docker run` attaches first.
  Result<Container> attachable(const std::string& typed) const;

  ContainerTable& table_;
  const Cgroups& cgroups_;
  const Crun& crun_;
  Watcher& watcher_;
  Volumes& volumes_;
  ExecTable execs_;
};

}  // namespace skein
