// ImageRemovalLocks: keeps containers and builds away from images while they are removed. Each image that the store
// asks about is locked until this ends, unless a container or a build uses it. Threads: one; the constructor may wait.
#pragma once
#include <map>
#include <string>

#include "actors/ports/claim_registry.h"
#include "runtime/containers/container_directory.h"

namespace skein {

class ImageRemovalLocks {
 public:
  ImageRemovalLocks(ClaimRegistry& claims, const ContainerDirectory& containers)
      : claims_{claims}, removing_{claims.lock({NodeResource::Kind::image, "removals"})} {
    for (const ContainerRecord& each : containers.list()) containers_.try_emplace(each.image_id, each.id);
  }

  // Returns a user of the image. Empty: it has none, and this object holds its lock.
  std::string lock_unused(const std::string& id) {
    if (const auto container = containers_.find(id); container != containers_.end()) return container->second;
    if (!locks_.contains(id)) locks_[id] = claims_.lock_unused({NodeResource::Kind::image, id});
    return locks_[id].held ? std::string{} : locks_[id].users.front();
  }

 private:
  ClaimRegistry& claims_;
  // One removal at a time: two would each wait for a lock of the other, the store's and an image's.
  const ResourceLock removing_;
  std::map<std::string, ResourceLock> locks_;
  std::map<std::string, std::string> containers_;  // one for each image; later ones have claims
};

}  // namespace skein
