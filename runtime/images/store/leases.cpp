#include "runtime/images/store/leases.h"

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

}  // namespace skein::images
