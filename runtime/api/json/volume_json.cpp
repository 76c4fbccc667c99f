#include "runtime/api/json/volume_json.h"

#include "runtime/input/json_text.h"

namespace skein {

Json volume_to_json(const Volume& volume) {
  Json labels = Json(volume.labels);
  if (volume.anonymous) labels["com.docker.volume.anonymous"] = "";
  Json out{{"CreatedAt", time_json(volume.created.ns)},
           {"Driver", volume.driver},
           {"Labels", labels.empty() ? Json(nullptr) : std::move(labels)},
           {"Mountpoint", volume.mountpoint},
           {"Name", volume.name},
           {"Options", volume.options.empty() ? Json(nullptr) : Json(volume.options)},
           {"Scope", volume.is_global ? "global" : "local"}};
  if (!volume.status.empty()) out["Status"] = ordered_json_or_null(volume.status);
  return out;
}

std::map<std::string, std::vector<std::string>> volume_users(const ContainerDirectory& containers) {
  std::map<std::string, std::vector<std::string>> users;
  for (const ContainerRecord& container : containers.list())
    for (const Mount& mount : container.mounts)
      if (mount.type() == Mount::VOLUME && !mount.source().empty()) users[mount.source()].push_back(container.id);
  return users;
}

}  // namespace skein
