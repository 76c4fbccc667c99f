// LogForwarders: send the logs of containers to the collectors of their drivers (syslog, journald, gelf).
//
// Each reads the container's own file, so a collector that is away delays lines and loses none that the file still
// holds. The position is saved once a second: after the daemon was killed, the lines of that second are sent again.
// One job at a time serves all containers in turn, and never waits for a collector. Connecting blocks, so it has a pool
// of its own, with at most a few threads for each collector.
// Threads: any may call; close() before the containers' table is destroyed.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "runtime/attempts/attempts.h"
#include "runtime/containers/container_table.h"
#include "runtime/containers/logs/folder_jobs.h"
#include "runtime/containers/logs/log_sender.h"
#include "runtime/system/gate.h"
#include "runtime/system/work_pool.h"

namespace skein {

class LogForwarders {
 public:
  LogForwarders(const ContainerTable& table, std::string host, Attempts& attempts);
  ~LogForwarders();

  // Does not block. Does nothing if the driver sends nothing, or all has been sent.
  void begin(const Container& container);
  // For a container that is about to be removed: waits until the rest is sent. Gives up, with an error in the daemon's
  // log, after five seconds in which the collector took nothing, or after five minutes.
  // Refused after suspend() if lines are left: the container must stay, so that the next daemon sends them.
  Result<void> end(const Container& container);
  void suspend();  // stops all sending; does not block
  void close();

 private:
  struct Forwarder;
  using ForwarderPtr = std::shared_ptr<Forwarder>;
  using Need = LogSender::Need;

  void await_rest(const std::string& task_id);

  // All of these are jobs of owner_.
  void open(const Container& container);
  void run_blocking(const ForwarderPtr& forwarder, std::function<Need()> work);
  void schedule(const ForwarderPtr& forwarder);
  void take_turn(const ForwarderPtr& forwarder);
  void provide(const ForwarderPtr& forwarder, const Result<Need>& need);
  void wait_for_room(const ForwarderPtr& forwarder);
  void save_later(const ForwarderPtr& forwarder);
  void stop(const ForwarderPtr& forwarder);
  void stop_all();
  static WorkPool::Job if_alive(const ForwarderPtr& forwarder, std::function<void(const ForwarderPtr&)> job);

  const ContainerTable& table_;
  const std::string host_;
  Attempts& attempts_;
  Gate gate_;
  std::atomic<bool> has_begun_{false};  // until then, end() needs no thread
  WorkPool connectors_;
  Lanes collectors_{connectors_};
  WorkPool owner_{1};  // of the rest
  std::map<std::string, ForwarderPtr> by_task_;
  FolderJobs folders_;
};

}  // namespace skein
