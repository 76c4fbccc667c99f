#include "runtime/api/handlers/other_containers.h"

#include <algorithm>

#include "runtime/api/json/containers/standalone_mounts.h"
#include "runtime/containers/drivers/volume_driver.h"
#include "runtime/containers/oci/mounts.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

struct Named {
  std::string container, more;  // "db:ro", "db:alias"
};
Named split(const std::string& typed) {
  const std::size_t colon = std::min(typed.find(':'), typed.size());
  return {typed.substr(0, colon), typed.substr(std::min(colon + 1, typed.size()))};
}

void drop_nameless(ContainerSpec& spec, const std::string& target) {
  auto& mounts = *spec.mutable_mounts();
  const auto replaced = [&](const Mount& each) {
    return each.type() == Mount::VOLUME && each.source().empty() && mount_target(each.target()) == target;
  };
  mounts.erase(std::remove_if(mounts.begin(), mounts.end(), replaced), mounts.end());
}

}  // namespace

Result<void> add_volumes_from(const ContainerDirectory& containers, const std::vector<std::string>& others,
                              ContainerSpec& into) {
  for (const std::string& typed : others) {
    const auto [name, mode] = split(typed);
    if (!mode.empty() && mode != "ro" && mode != "rw" && mode != "z" && mode != "Z")
      return Refusal{Errc::invalid, "invalid mode for volumes-from: " + mode};
    const auto other = containers.find(name);
    if (!other) return Refusal{Errc::invalid, other.refusal().text};  // after a 404 the client would pull the image
    for (Mount mount : other->mounts) {
      if (mount.type() == Mount::TMPFS) continue;
      drop_nameless(into, mount.target());
      if (has_mount(into, mount.target())) continue;
      if (mode == "ro") mount.set_read_only(true);
      if (is_other_driver(mount.volume_driver())) mount.set_no_copy(true);  // saves the driver a mount
      *into.add_mounts() = std::move(mount);
    }
  }
  return {};
}

Result<void> check_links(const ContainerDirectory& containers, const std::vector<std::string>& links) {
  for (const std::string& link : links) {
    const std::string name = split(link).container;
    if (const auto found = containers.find(name); !found)
      return Refusal{Errc::invalid, "Links: could not get container for " + name + ": " + found.refusal().text};
  }
  return {};
}

Result<void> check_lenders(const ContainerDirectory& containers, const nlohmann::json& options) {
  for (const char* key : {"PidMode", "IpcMode"}) {
    const std::string mode = options.value(key, std::string{});
    if (!mode.starts_with(kContainerNetwork)) continue;
    const auto lender = containers.find(mode.substr(kContainerNetwork.size()));
    if (!lender) return Refusal{Errc::invalid, lender.refusal().text};
  }
  return {};
}

}  // namespace skein
