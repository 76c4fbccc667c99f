#include "runtime/containers/task_images.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "runtime/images/manifest.h"
#include "runtime/images/reference.h"

namespace skein {
namespace {

bool is_same_repository(const std::string& a, const std::string& b) {
  const auto first = images::parse_reference(a);
  const auto second = images::parse_reference(b);
  return first && second && first->name() == second->name();
}

}  // namespace

const std::string& name_of_image(const ContainerSpec& spec) {
  return spec.has_pin() ? spec.pin().reference() : spec.image();
}

// The credentials of a service are for the repository that its spec names, so a digest of another one does not count.
std::size_t hash_of_version(const AssignedTask& task) {
  TaskSpec spec = task.spec();
  if (spec.container().pin().adopted()) {
    spec.mutable_container()->set_image(name_of_image(task.spec().container()));
    spec.mutable_container()->clear_pin();
  }
  return std::hash<std::string>{}(spec.SerializeAsString());
}

std::string digest_in_repository(const Image& image, const std::string& name) {
  const auto found =
      std::ranges::find_if(image.digests, [&](const std::string& digest) { return is_same_repository(digest, name); });
  return found == image.digests.end() ? std::string{} : *found;
}

ExactImage exact_image(const Image& image, const std::string& name) {
  ExactImage exact;
  exact.set_id(image.id);
  exact.set_digest(digest_in_repository(image, name));
  exact.set_architecture(image.architecture);
  return exact;
}

bool may_have_moved(const ContainerSpec& spec, const Image& stored) {
  return stored.own_since.ns == 0 && !spec.image().contains('@') && !digest_in_repository(stored, spec.image()).empty();
}

Result<Image> find_task_image(const ContainerSpec& spec, const ImageStore& images) {
  Result<Image> image = images.find(spec.image());
  if (image || !spec.pin().adopted()) return image;
  Result<Image> own = images.find(spec.pin().reference());
  return own && own->own_since.ns != 0 ? own : image;
}

bool is_adopted_from_other_architecture(const ContainerSpec& spec) {
  const std::string& architecture = spec.pin().image().architecture();
  return spec.pin().adopted() && !architecture.empty() && architecture != images::this_platform().architecture;
}

Result<void> pull_task_image(const ContainerSpec& spec, const RegistryCredentials& credentials, ImageStore& images,
                             const std::stop_token& stop) {
  const ExactImage& pinned = spec.pin().image();
  const bool is_pinned = spec.has_pin() && pinned.id() == spec.image();
  if (is_pinned && !is_same_repository(pinned.digest(), spec.pin().reference()))
    return Refusal{Errc::not_found, "the service is pinned to this image of " + spec.pin().reference() +
                                        ", which did not come from its registry; no manager has it, and no node "
                                        "with the label skein.images=share. \"docker service update --force\" "
                                        "takes the image that has the name at present"};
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
  info.image = std::make_shared<ExactImage>(exact_image(*image, name_of_image(container.task->spec().container())));
  return info;
}

}  // namespace skein
