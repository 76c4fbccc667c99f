// SharedPulls: two pulls of one thing at one time are one pull; the later caller waits and hears the same lines.
//
// The work has its own thread, so that a client that stops reading its progress delays no other caller. Not a cache:
// once done, the next call works again. Threads: any. Each caller's progress is called on that caller's thread only.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/system/mutex.h"

namespace skein::images {

class SharedPulls {
 public:
  using Work = std::function<Result<std::string>(const Progress& progress, const std::stop_token& stop)>;
  // `key` says what is the same work, credentials included: nobody gets what only another may read.
  // The work is stopped when all its callers have stopped. Each call returns only when the work has ended.
  Result<std::string> run(const std::string& key, const Progress& progress, const std::stop_token& stop,
                          const Work& work);

 private:
  struct Shared;
  void leave(const std::string& key, Shared& shared);
  Result<std::string> follow(Shared& shared, const Progress& progress);
  void lead(const std::string& key, Shared& shared, const Work& work);

  Mutex mutex_;  // also guards each Shared
  std::map<std::string, std::shared_ptr<Shared>> running_ GUARDED_BY(mutex_);
};

}  // namespace skein::images
