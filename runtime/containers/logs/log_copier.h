// LogCopier: copies the spools of running containers (log_spool.h) whenever conmon has written to them.
//
// One job at a time serves all containers in turn. It waits for the disk, which must not delay the start or stop of a
// container. A copy that fails is tried again. Threads: any may call; no call blocks.
#pragma once
#include <map>
#include <string>

#include "runtime/containers/logs/folder_jobs.h"
#include "runtime/containers/logs/log_spool.h"
#include "runtime/system/work_pool.h"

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
    bool has_turn = false;  // copy() is posted
    bool failing = false;
  };
  void schedule(const std::string& dir);
  WorkPool::Job turn_of(const std::string& dir);
  void copy(const std::string& dir);

  WorkPool owner_{1};                         // of the rest
  std::map<std::string, Followed> followed_;  // by folder
  FolderJobs folders_{owner_, kSpoolName, [this](const std::string& dir) { schedule(dir); }};
};

}  // namespace skein
