// StepMounts: the mounts of one RUN, and the files that they need until its container is removed.
//
// Nothing of a mount is in the step's layer, not even the folders that the runtime has created for it. The build
// context is bound as it is if the step cannot change it; every other source of a bind is copied.
// Threads: one owner. Errors: Errc::invalid for the flags, fault for the disk.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/build/build_context.h"
#include "runtime/build/copy_sources.h"
#include "runtime/build/dockerfile.h"
#include "runtime/build/run_mount.h"
#include "runtime/build/step_container.h"

namespace skein::build {

struct StepMount {
  RunMount flag;                     // its target is absolute
  std::vector<CopySource> source{};  // one for a bind, and for a cache with "from"; else none
  std::string hash{};                // of the source; of a secret, only whether it was given
};

class StepMounts {
 public:
  StepMounts(const BuildPorts& ports, BuildContext& context) : ports_{ports}, context_{context} {}
  ~StepMounts() { ports_.claims.release(id_); }
  StepMounts(const StepMounts&) = delete;
  StepMounts& operator=(const StepMounts&) = delete;

  // Waits for caches that other steps have locked. `secrets`: by id.
  Result<void> add(const std::vector<StepMount>& mounts, const std::map<std::string, std::string>& secrets,
                   StandaloneSpec& into);
  // Returns the path of the script in the container.
  Result<std::string> add_script(const HereDocument& script, StandaloneSpec& into);

  // Before the step, with the files of its image; and after it, with the directory of its changes.
  void note_mount_points(const std::string& root, const StandaloneSpec& spec);
  void remove_mount_points(const std::string& changes) const;

 private:
  void claim_caches(const std::vector<StepMount>& mounts);
  Result<std::string> bind_source(const StepMount& mount, bool may_change);
  Result<std::string> cache_source(const StepMount& mount);
  Result<std::string> secret_source(const RunMount& flag, const std::map<std::string, std::string>& secrets,
                                    StandaloneSpec& into);
  Result<const ScratchFolder*> new_folder();

  const BuildPorts& ports_;
  BuildContext& context_;
  const std::string id_ = ports_.random_id();  // the user of its caches in the ClaimRegistry
  std::vector<std::shared_ptr<void>> locks_;
  std::vector<ScratchFolder> folders_;
  std::set<std::string> mount_points_;  // that the image lacks, and the missing folders above them
};

}  // namespace skein::build
