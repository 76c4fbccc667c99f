// FolderJobs: calls its owner, on the owner's WorkPool{1}, for each folder in which files have changed.
//
// The event loop only waits for inotify; the pool reads the events, so changes are merged while it is busy.
// Threads: all calls are jobs of that pool. The pool must be closed before this object is destroyed.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "runtime/system/folder_watch.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein {

class FolderJobs {
 public:
  using Changed = std::function<void(const std::string& key)>;
  // `file_name` and keys: as for FolderWatch.
  FolderJobs(WorkPool& owner, std::string file_name, Changed changed)
      : owner_{owner}, file_name_{std::move(file_name)}, changed_{std::move(changed)} {}

  void add(const std::string& key, const std::string& folder);
  void remove(const std::string& key);
  // Posts no further jobs, so that the pool can close while files still change.
  void stop() { watcher_.close(); }

 private:
  void wait();
  void report(bool& is_waiting);

  WorkPool& owner_;
  const std::string file_name_;
  const Changed changed_;
  std::optional<FolderWatch> watch_;  // from the first add() on
  bool awaits_events_ = false, awaits_timer_ = false;
  Watcher watcher_;
};

}  // namespace skein
