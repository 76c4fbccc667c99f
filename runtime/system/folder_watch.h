// FolderWatch: finds out in which of many folders files were written, created or moved in. Source: inotify(7).
//
// The kernel limits the number of instances and watches. A folder that gets no watch is reported as changed once in
// every kPollMs, and the owner has to ask that often. Threads: one at a time.
#pragma once
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "events/base/unique_fd.h"

namespace skein {

class FolderWatch {
 public:
  static constexpr int kPollMs = 250;

  // Only changes of files named `file_name` count, unless it is empty.
  explicit FolderWatch(std::string file_name = {});

  // `key` is the caller's name for the folder. Adding a key again replaces its folder. A folder has one key at a time.
  void add(const std::string& key, const std::string& folder);
  void remove(const std::string& key);

  // Becomes readable when take_changed() may have something to report. Negative if the kernel has no instance left.
  int fd() const { return inotify_.get(); }
  bool needs_polling() const { return !unwatched_.empty(); }
  // Does not block. Reads one buffer of events, because files may change faster than it reads.
  std::set<std::string> take_changed();

 private:
  const std::string file_name_;
  UniqueFd inotify_;
  std::map<std::string, int> watches_;  // by key
  std::map<int, std::string> keys_;     // by watch
  std::set<std::string> unwatched_;     // keys
  std::chrono::steady_clock::time_point next_poll_;
};

}  // namespace skein
