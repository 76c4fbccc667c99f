// LogForwarders: send the logs of containers on to where their drivers want them (syslog, journald, gelf).
//
// Each reads the container's own file, behind conmon, so a destination that is away delays lines and loses none that
// the file still holds. What has been sent is noted beside the container once a second: after a daemon that was killed
// the lines of that second are sent again. One thread a container with such a driver, until its log has been sent.
// Threads: any may call; close() before the containers' table goes.
#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "runtime/attempts/attempts.h"
#include "runtime/containers/container_table.h"

namespace skein {

class LogForwarders {
 public:
  LogForwarders(const ContainerTable& table, std::string host, Attempts& attempts);
  ~LogForwarders();

  // Nothing if its driver sends nothing, or all has been sent.
  void begin(const Container& container);
  // Waits five seconds for what is left, then gives up. For a container that is about to be removed.
  void end(const std::string& task_id);
  void close();

 private:
  struct Forwarder;
  void run(const Container& container, Forwarder& forwarder) const;

  const ContainerTable& table_;
  const std::string host_;
  Attempts& attempts_;
  std::mutex mutex_;
  std::map<std::string, std::unique_ptr<Forwarder>> by_task_;
};

}  // namespace skein
