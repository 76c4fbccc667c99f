// ExecTable: the processes started inside running containers by people (docker exec).
//
// Is: making the process's configuration, starting it by crun with pipes or a terminal, its exit code. Is not: copying
// its streams (runtime/api/streams/stream_pump.h). An exec is kept for some time after its end, so that a
// client can ask for the exit code; its files beside the container go with its end. Old ones are dropped when one is
// made, in the order of their deadlines.
// Facts: `crun exec` stays as the parent of the process it started and ends with its exit code. With a console socket
// it sends the terminal's master end there and keeps none (crun 1.8).
// Threads: any at once. Nothing may be called once the watcher has been closed.
#pragma once
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/container.h"
#include "runtime/containers/live_containers.h"
#include "runtime/containers/processes/crun.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/mutex.h"
#include "runtime/system/watcher.h"

namespace skein {

struct ExecLimits {
  std::size_t waiting = 10'000;                       // made and not started, in one container
  std::size_t waiting_bytes = std::size_t{64} << 20;  // of their requests, in all containers
  std::chrono::milliseconds wait = std::chrono::hours{1};
  std::chrono::milliseconds kept = std::chrono::minutes{5};  // after the end
};

class ExecTable {
 public:
  ExecTable(const Crun& crun, Watcher& watcher, ExecLimits limits = {})
      : crun_{crun}, watcher_{watcher}, limits_{limits} {}

  Result<std::string> make(const std::string& container_id, ExecRequest request);  // exhausted: past a limit
  std::vector<std::string> ids(const std::string& container_id) const;             // of those that have not ended
  // An exec that was killed with the container stays for a moment, because its client is about to ask for the exit
  // code.
  void forget_container(const std::string& container_id);
  Result<ProcessStreams> start(const std::string& id, const Container& container, bool attached, TerminalSize size);
  // For somebody who has seen the process end: until its exit code is known.
  void wait(const std::string& id) const;
  Result<void> resize(const std::string& id, TerminalSize size);
  Result<ExecState> state(const std::string& id) const;
  void on_end(LiveContainers::OnExecEnd told);

 private:
  struct Exec;
  using ExecPtr = std::shared_ptr<Exec>;
  struct Start;  // what one start needs until crun has taken it over

  using Time = std::chrono::steady_clock::time_point;
  struct OfContainer {
    std::set<std::string> ids;
    std::size_t waiting = 0;
  };

  Result<ExecPtr> find(const std::string& id) const REQUIRES(mutex_);
  Result<void> claim(Exec& exec) REQUIRES(mutex_);
  void stop_waiting(Exec& exec) REQUIRES(mutex_);
  void set_deadline(Exec& exec, Time deadline) REQUIRES(mutex_);
  void forget_old() REQUIRES(mutex_);

  // Pipes, or a socket for the terminal. Sockets' names are short and directories deep, so the way there goes through
  // a descriptor.
  static Result<void> prepare(const Exec& exec, const std::string& dir, Start& start, ProcessStreams& streams);
  Result<ProcessStreams> begin(const ExecPtr& exec, const Container& container, bool attached, TerminalSize size);
  Result<void> take_terminal(Exec& exec, Start& start, ProcessStreams& streams);
  void ended(const ExecPtr& exec, int code);

  const Crun& crun_;
  Watcher& watcher_;
  const ExecLimits limits_;
  mutable Mutex mutex_;
  mutable CondVar changed_;
  std::map<std::string, ExecPtr> execs_ GUARDED_BY(mutex_);
  std::map<std::string, OfContainer> by_container_ GUARDED_BY(mutex_);
  std::set<std::pair<Time, std::string>> deadlines_ GUARDED_BY(mutex_);  // with the exec's id; one that runs has none
  std::size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  CallbackSlot<const ExecState&> on_end_;
};

// The terminal behind `fd` gets that size; zeros leave it alone.
void resize_terminal(int fd, TerminalSize size);

}  // namespace skein
