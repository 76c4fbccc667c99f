#include "runtime/swarm/backup_images.h"

#include <fcntl.h>

#include <cerrno>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "events/domain/backup_scope.h"
#include "events/domain/image_pins.h"
#include "events/domain/task_state.h"
#include "events/views/ran_images.h"
#include "runtime/swarm/image_search.h"

namespace skein {
namespace {

// Without an id: the log does not know which image the name means. Tasks of an earlier spec go on after a rebuild,
// if the update is paused or has a canary.
std::vector<BackupImage> images_outside_registries(const View& view, const Service& service) {
  const std::string& name = service.spec().task().container().image();
  std::vector<BackupImage> found;
  const auto add = [&](const ExactImage& image, const std::string& reference) {
    if (image.digest().empty()) found.push_back({image.id(), reference, service.spec().name()});
  };
  const std::vector<ExactImage> ran = ran_images(view, service);
  if (!name.contains('@'))
    for (const ExactImage& image : ran.empty() ? std::vector<ExactImage>(1) : ran) add(image, name);
  for (const TaskPtr& task : view.tasks_of_service(service.id())) {
    const bool goes_on = task->spec_version() != service.spec_version() && is_runnable_desired(task->desired());
    const SpecPtr spec = goes_on ? view.spec_of(*task) : nullptr;
    if (const ExactImage* pinned = spec ? image_pins::pinned(spec->spec().task()) : nullptr)
      add(*pinned, spec->spec().task().container().image());
  }
  return found;
}

std::vector<BackupImage> list_backup_images(Gateway& gateway, const ImageStore& images) {
  std::vector<BackupImage> all;
  gateway.read([&all](const View& view) {
    for (const ServicePtr& service : view.services())
      if (!backup::skips_image(service->spec())) all.append_range(images_outside_registries(view, *service));
  });
  for (BackupImage& image : all)
    if (const auto own = image.id.empty() ? images.find(image.name) : invalid(""); own && own->digests.empty())
      image.id = own->id;
  std::set<std::pair<std::string, std::string>> seen;
  std::erase_if(all,
                [&](const BackupImage& each) { return each.id.empty() || !seen.emplace(each.id, each.name).second; });
  return all;
}

Result<void> save_backup_image(Gateway& gateway, ImageStore& images, const std::string& id, const std::string& file,
                               const Gate& gate) {
  if (images.id_of(id).empty() && !take_from_other_nodes(id, image_pins::supplies_images, gateway, images, gate))
    return Refusal{Errc::not_found,
                   std::string{"no registry has it, no manager, and no node with the label skein.images=share; "} +
                       backup::kHowToSkip};
  const UniqueFd archive{::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  int error = archive ? 0 : errno;
  Result<void> saved = images.save({id}, [&](std::string_view bytes) {
    if (error == 0 && gate.is_closed()) error = EINTR;
    if (error == 0 && !write_all(archive.get(), bytes)) error = errno;
    return error == 0;
  });
  if (error == 0) return saved;
  return Refusal{Errc::fault, "cannot write " + file + ": " + std::generic_category().message(error)};
}

}  // namespace

BackupImageSource images_for_backup(const std::shared_ptr<Gateway>& gateway, ImageStore& images, const Gate& gate) {
  if (!gateway) return {};
  return {[gateway, &images] { return list_backup_images(*gateway, images); },
          [gateway, &images, &gate](const std::string& id, const std::string& file) {
            return save_backup_image(*gateway, images, id, file, gate);
          }};
}

}  // namespace skein
