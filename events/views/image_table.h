// ImageTable: the images that each service of a View has run (events/domain/image_runs.h). It keeps the newest run of a
// service, and those of spec versions that the service or one of its tasks still has. Threads: the View's.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "events/proto/events.pb.h"

namespace skein {

class SpecTable;

class ImageTable {
 public:
  using ByService = std::map<std::string, ServiceImages, std::less<>>;

  void note(const Event& image_ran, std::uint64_t index, const SpecTable& specs);
  void service_gone(const std::string& id) { images_.erase(id); }
  void restore(const ServiceImages& images) { images_.try_emplace(images.service_id(), images); }  // the first counts

  const ServiceImages* find(std::string_view service_id) const;  // nullptr: none were logged
  const ByService& all() const { return images_; }

 private:
  ByService images_;
};

}  // namespace skein
