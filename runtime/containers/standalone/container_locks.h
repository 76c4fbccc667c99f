// ContainerLocks: one recursive lock for each container, so that commands for a container run one after the other and
// commands for different containers do not wait for each other.
//
// Threads: any; a lock is released by the thread that took it. Memory is used only for locks that are taken or wanted.
#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "events/base/ids.h"

namespace skein {

class ContainerLocks {
 public:
  // Blocks. The container is locked while the result lives, which must not outlive this object.
  std::shared_ptr<void> lock(const TaskId& container);

 private:
  struct Entry {
    std::recursive_mutex mutex;
    int users = 0;
  };
  using Entries = std::map<std::string, Entry>;
  Entries::iterator enter(const TaskId& container);
  void unlock(Entries::iterator entry);

  std::mutex mutex_;  // guards entries_ and their users
  Entries entries_;
};

}  // namespace skein
