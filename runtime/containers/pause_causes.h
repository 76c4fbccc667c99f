// PauseCauses: why a container is frozen. An empty file for each cause, so that the next daemon knows them too.
//
// The folder is crun's for the container: on a tmpfs, and removed before the next start. Threads: any.
#pragma once
#include <chrono>
#include <string>
#include <utility>

#include "runtime/containers/live_containers.h"

namespace skein {

class PauseCauses {
 public:
  explicit PauseCauses(std::string folder) : folder_{std::move(folder)} {}

  void add(PauseCause cause) const;  // if that fails, the pause can end with another cause
  void remove(PauseCause cause) const;
  void clear() const;
  bool has(PauseCause cause) const;
  bool is_empty() const;
  // Starts a process that outlives the daemon. When the result is closed, or after `limit`, it removes the cause. If
  // that was the last one, it writes `word` to `file`.
  Result<UniqueFd> guard(PauseCause cause, std::chrono::seconds limit, const std::string& file,
                         const std::string& word) const;

 private:
  std::string path_of(PauseCause cause) const;

  std::string folder_;
};

}  // namespace skein
