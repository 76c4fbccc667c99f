// KeptImages: which images prune leaves alone (docs/dev/design/images.md).
//
//   <folder>/retention   PruneRules: a line with keep_ns, then "<12 hex digits> <tag>" for each image
//   <folder>/<hex>       "<time in ns> <service>": when the last container of a task with this image was removed
//   <folder>/<hex>.idle  "<time in ns>": since when the image is known to be unused
//
// It has no state in memory, and each file is written in one step. Threads: any at once. Errors: logged; a file that
// cannot be read counts as absent.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/images/image_store.h"

namespace skein::images {

class KeptImages {
 public:
  explicit KeptImages(std::string folder) : folder_{std::move(folder)} {}

  void note_use(const std::string& id, const std::string& service, WallTime at) const;
  void forget(const std::string& id) const;                        // the image was deleted
  WallTime idle_since(const std::string& id, WallTime now) const;  // notes `now` if nothing earlier is noted
  void forget_idle(const std::string& id) const;
  std::int64_t keep_ns() const;
  void set_retention(const PruneRules& retention) const;
  std::map<std::string, KeptImage> among(const std::vector<std::string>& ids, WallTime now) const;

 private:
  const std::string folder_;
};

}  // namespace skein::images
