#include "runtime/containers/task_images.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <utility>

#include "runtime/images/reference.h"

namespace skein {
namespace {

bool is_same_repository(const std::string& a, const std::string& b) {
  const auto first = images::parse_reference(a);
  const auto second = images::parse_reference(b);
  return first && second && first->name() == second->name();
}

// The credentials of the service are for the repository that its spec names, so a digest of another one does not count.
std::string digest_in_repository(const Image& image, const ContainerSpec& spec) {
  const std::string& named = spec.has_pin() ? spec.pin().reference() : spec.image();
  const auto found =
      std::ranges::find_if(image.digests, [&](const std::string& digest) { return is_same_repository(digest, named); });
  return found == image.digests.end() ? std::string{} : *found;
}

}  // namespace

Result<void> pull_task_image(const ContainerSpec& spec, const RegistryCredentials& credentials, ImageStore& images,
                             const std::stop_token& stop) {
  const ExactImage& pinned = spec.pin().image();
  const bool is_pinned = spec.has_pin() && pinned.id() == spec.image();
  if (is_pinned && !is_same_repository(pinned.digest(), spec.pin().reference()))
    return Refusal{Errc::not_found, "the service is pinned to this image of " + spec.pin().reference() +
                                        ", which did not come from its registry; no manager has it, and no node "
                                        "with the label skein.images=share"};
  const auto pulled =
      images.pull({is_pinned ? pinned.digest() : spec.image(), {}, credentials, stop}, [](const nlohmann::json&) {});
  if (!pulled) return pulled.refusal();
  if (is_pinned && *pulled != pinned.id())
    return Refusal{Errc::not_found, "the service is pinned to it, but " + pinned.digest() + " is another image here"};
  return {};
}

ContainerInfo with_image(ContainerInfo info, const ContainerRecord& container, const ImageStore& images) {
  if (!container.task || container.image_id.empty()) return info;
  const Result<Image> image = images.find(container.image_id);
  if (!image) return info;
  auto exact = std::make_shared<ExactImage>();
  exact->set_id(image->id);
  exact->set_digest(digest_in_repository(*image, container.task->spec().container()));
  exact->set_architecture(image->architecture);
  info.image = std::move(exact);
  return info;
}

}  // namespace skein
