// Lease: content that somebody is fetching or unpacking, so that the collector leaves it alone.
//
// A loader takes a lease on a digest before it looks whether it is there, and keeps it until the image that needs it is
// recorded. Threads: one owner. add() and the destructor wait while the content is changed or collected.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::images {

class Content;

class Lease {
 public:
  explicit Lease(Content& content) : content_{content} {}
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  void add(const std::string& digest);

 private:
  Content& content_;
  std::vector<std::string> held_;
};

// Runs `work`, which reads these images. One that is removed meanwhile keeps its content until `work` has ended.
Result<void> while_kept(Content& content, const std::vector<std::string>& image_ids,
                        const std::function<Result<void>()>& work);

}  // namespace skein::images
