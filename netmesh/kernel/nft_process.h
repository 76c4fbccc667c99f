// The process in which libnftables runs. The library ends its process if it meets rules that it cannot read, or a
// descriptor above 1023, so the daemon does not call it.
//
// The process is a copy of this program. The first command starts it, also after a crash, and it ends with its parent.
// Threads: any; commands run one at a time.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein::mesh {

// One socket of the library, in the network namespace of the thread that has opened it.
class NftSession {
 public:
  static Result<NftSession> open();
  NftSession(NftSession&&) = default;
  NftSession& operator=(NftSession&&) = delete;
  ~NftSession();

  // Returns the output. not_found: the command names something that is absent. unavailable: the process has ended.
  Result<std::string> run(const std::string& command);
  std::string netns_path() const { return "/proc/self/fd/" + std::to_string(netns_.get()); }

 private:
  NftSession(UniqueFd netns, std::uint64_t id) : netns_{std::move(netns)}, id_{id} {}

  UniqueFd netns_;
  std::uint64_t id_;
};

}  // namespace skein::mesh
