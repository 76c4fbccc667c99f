// Mounts: what a container sees where, as OCI mounts: the standard ones, the three files under /etc, secrets and
// configs, the spec's mounts and the image's volumes.
//
// Is: resolving and, on the way, making: volumes, mount points of bind sources when asked for, the files to bind.
// It has other drivers mount their volumes for the container; the caller releases them, also after a refusal.
// Is not: mounting (crun does it). Invariants: parents come before children; one mount a destination, the spec's wins.
// Secrets lie on a tmpfs of their container, mode 0700, never on disk.
// Threads: one container, one thread. Errors: Docker's texts, for example
// 'invalid mount config for type "bind": bind source path does not exist: /x'.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/executor.h"
#include "runtime/containers/container_defaults.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/oci/process_plan.h"

namespace skein {

struct OciMount {
  std::string destination, type, source;
  std::vector<std::string> options;
};

struct MountPlan {
  std::vector<OciMount> oci;
  std::vector<Mount> shown;  // the spec's and the image's; sources, and drivers other than local, resolved
};

struct MountInput {
  const PrepareRequest& request;
  const ImageConfig& image;
  const ProcessPlan& process;
  const NodeFacts& node;
  std::string dir;  // the container's directory; <dir>/merged is mounted
  ContainerDefaults defaults = {};
  std::string container_id = {};  // becomes a user of its volumes, also if the plan is refused
  // MountPlan::shown of its creation, if this plan is for a start. Without it, `oci` may lack volumes of other drivers.
  std::vector<Mount> earlier = {};
  std::vector<std::string>* anonymous_volumes = nullptr;  // gets the names of new ones, also if the plan is refused
};

// Where a mount goes, written in one way only: "/a/b/../c/" is "/a/c".
std::string mount_target(const std::string& typed);
Result<MountPlan> plan_mounts(const MountInput& input, Volumes& volumes);
// Empties the secrets and configs below `dir`. Unmounting would leave them in other mount namespaces.
void erase_task_files(const std::string& dir);

// Unmounts what plan_mounts mounted below `dir`: the tmpfs of secrets and configs, and parts of volumes. False:
// something is still there, and to delete the directory would empty a volume.
bool unmount_sources(const std::string& dir);

}  // namespace skein
