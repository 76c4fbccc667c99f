// Lease: content that somebody is fetching or unpacking, so that the collector leaves it alone.
//
// A loader takes a lease on a digest before it looks whether it is there, and keeps it until the image that needs it is
// recorded. Threads: one owner. add() and the destructor wait while the content is changed or collected.
#pragma once
#include <string>
#include <vector>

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

}  // namespace skein::images
