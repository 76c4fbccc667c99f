#include "events/views/image_table.h"

#include <algorithm>

#include "events/domain/image_runs.h"
#include "events/views/spec_table.h"

namespace skein {

void ImageTable::note(const Event& image_ran, std::uint64_t index, const SpecTable& specs) {
  ServiceImages& images = images_[image_ran.id()];
  images.set_service_id(image_ran.id());
  image_runs::evolve(images, image_ran.image_ran(), index);
  const auto versions = specs.of_service(image_ran.id());
  const auto is_unused = [&](const ImageRun& run) {
    return std::ranges::none_of(versions, [&](const auto& spec) { return image_runs::covers(run, spec->version()); });
  };
  auto& runs = *images.mutable_runs();
  runs.erase(std::remove_if(runs.begin(), runs.end() - 1, is_unused), runs.end() - 1);
}

const ServiceImages* ImageTable::find(std::string_view service_id) const {
  const auto found = images_.find(service_id);
  return found == images_.end() ? nullptr : &found->second;
}

}  // namespace skein
