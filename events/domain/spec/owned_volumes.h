// Owned volumes: the volumes whose data belongs to one slot of a service, so that its tasks must stay on one node.
//
// A slot owns a writable, named volume of the driver `local` without mount options, if its service has one replica (a
// job: one completion), or if the name contains the slot. Nothing is owned by global services, with the label
// skein.volumes=disposable, or under a name that differs for each task or node. A slot that only reads such a volume
// follows it to its node, but does not own it. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein::service {

// A volume that a slot may own or follow.
struct LocalVolume {
  // With the slot and the service's name filled in. Other templates stay as they are written; if one of them uses the
  // slot, its number is appended.
  std::string name;
  bool by_slot = false;
  bool writable = false;
};
std::vector<LocalVolume> plain_volumes(const ServiceSpec& spec, std::uint64_t slot);
std::vector<LocalVolume> local_volumes(const ServiceSpec& spec, std::uint64_t slot);  // none for a global service
bool is_plain_local_volume(const Mount& mount);
std::string volume_name(const std::string& name, const std::string& service, std::uint64_t slot);  // as in LocalVolume
bool names_in_any_slot(const std::string& source, const std::string& service, const std::string& volume);  // of a mount

// `current`: the service's spec. Scaling and labels replace no task, so the spec of a task cannot tell.
bool follows(const ServiceSpec& current, const LocalVolume& volume);
bool owns(const ServiceSpec& current, const LocalVolume& volume);  // follows it, and may write
bool owns_volumes(const ServiceSpec& spec);                        // also those of the driver `skein`

// `volume` is the name of a home. The first is true if it is disposable, or if several tasks mount that name.
bool has_on_each_node(const ServiceSpec& spec, const std::string& volume);
bool mounts_in_any_slot(const ServiceSpec& spec, const std::string& volume);  // also in one that was scaled away

}  // namespace skein::service
