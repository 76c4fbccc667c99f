// LogCopier: copies the spools of running containers (log_spool.h) whenever conmon has written to them.
//
// Threads: any may call. One thread of its own serves all containers in turn, from the first follow() on: it waits for
// the disk, which must not delay the start or stop of a container. A copy that fails is tried again.
#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_spool.h"

namespace skein {

class LogCopier {
 public:
  LogCopier() = default;
  ~LogCopier();
  LogCopier(const LogCopier&) = delete;
  LogCopier& operator=(const LogCopier&) = delete;

  void follow(SpooledLog log);
  void forget(const std::string& dir);  // of the container

 private:
  struct Followed {
    SpooledLog log;
    int watch = -1;        // of inotify; -1: the kernel has none left, and the spool is polled
    bool failing = false;  // only the thread uses it
  };
  using FollowedPtr = std::shared_ptr<Followed>;

  void run();
  bool take_due(std::vector<FollowedPtr>& due);  // false: it is time to end
  void read_events();                            // REQUIRES the mutex
  static int copy(Followed& followed);           // returns milliseconds until its next turn; -1: when it is written to

  UniqueFd inotify_, wake_;
  std::mutex mutex_;                             // guards the rest
  std::map<std::string, FollowedPtr> followed_;  // by folder
  std::map<int, std::string> dirs_;              // by watch
  std::set<std::string> due_;                    // folders
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace skein
