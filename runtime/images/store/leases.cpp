#include "runtime/images/store/leases.h"

#include <algorithm>
#include <optional>

#include "runtime/images/store/content.h"

namespace skein::images {

void Lease::add(const std::string& digest) {
  const MutexLock lock{content_.mutex_};
  content_.leased_.insert(digest);
  held_.push_back(digest);
}

Lease::~Lease() {
  const MutexLock lock{content_.mutex_};
  for (const auto& digest : held_) content_.leased_.erase(content_.leased_.find(digest));
}

Result<void> while_kept(Content& content, const std::vector<std::string>& image_ids,
                        const std::function<Result<void>()>& work) {
  const auto index = content.index();
  std::optional<Lease> lease{content};
  for (const std::string& id : image_ids) {
    lease->add(id);
    if (const auto document = index->documents.find(id); document != index->documents.end())
      for (const std::string& chain : document->second->chains) lease->add(chain);
  }
  Result<void> done = work();
  lease.reset();
  const auto is_removed = [now = content.index()](const std::string& id) { return !now->documents.contains(id); };
  if (std::ranges::any_of(image_ids, is_removed)) content.collect();
  return done;
}

}  // namespace skein::images
