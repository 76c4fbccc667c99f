// CacheMounts: the folders of RUN --mount=type=cache, which last from one build to the next.
//
// Layout: <data-root>/build-cache/<key>/data is mounted; "id" beside it has the name for people, and the time of the
// last use. The ClaimRegistry orders steps and prunes. Threads: any. Errors: fault.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/build/scratch_folder.h"

namespace skein::build {

struct CacheRecord {
  std::string key, id;
  std::uint64_t size_bytes = 0;
  WallTime created, last_used;
};

class CacheMounts {
 public:
  explicit CacheMounts(const std::string& data_root) : data_root_{data_root}, folder_{data_root + "/build-cache"} {}

  // A claim of it keeps a prune away.
  static NodeResource resource(const std::string& key) { return {NodeResource::Kind::volume, "build cache " + key}; }
  using Fill = std::function<Result<void>(const ScratchFolder& folder)>;
  // Returns the folder to mount. If the cache is new, `fill` creates it under the name "data". REQUIRES a claim.
  Result<std::string> open(const std::string& key, const std::string& id, ScratchFolder scratch,
                           const Fill& fill) const;

  std::vector<CacheRecord> list() const;  // the least recently used first
  // False: a step uses it. `scratch_name` is unique.
  Result<bool> remove(const std::string& key, ClaimRegistry& claims, const std::string& scratch_name) const;

 private:
  const std::string data_root_, folder_;
};

}  // namespace skein::build
