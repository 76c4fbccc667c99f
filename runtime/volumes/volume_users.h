// VolumeUsers: the containers of this node that use volumes, and what the volumes actor has done to them.
//
// A volume of the driver `skein` is mounted while the MountLedger has an entry for it that is held or unsure.
// Threads: any but the event loop. No call waits for a pool or for a volume's lock.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "runtime/containers/container_directory.h"
#include "runtime/system/gate.h"
#include "runtime/system/work_pool.h"

namespace skein {

class LiveContainers;
class Volumes;

class VolumeUsers {
 public:
  VolumeUsers(const ContainerDirectory& containers, LiveContainers& live, const Volumes& volumes, const Gate& gate)
      : containers_{containers}, live_{live}, volumes_{volumes}, gate_{gate} {}

  std::vector<std::string> names_of_mounters(const std::string& volume) const;
  // Of a plain volume: those that have processes.
  std::vector<ContainerRecord> of_plain(const std::string& volume) const;
  // Refused (conflict), with its name: one of these containers has processes, or is being created.
  Result<void> check_ended(const std::vector<std::string>& ids) const;
  // Blocks for seconds at most. One at a time for a volume.
  Result<void> run(const std::string& volume, VolumeUsersJob job);
  // After the last run(): frozen containers stay so, but can be stopped as paused ones.
  void stop();

 private:
  std::vector<ContainerRecord> mounters(const std::string& volume) const;
  void set_frozen(const std::string& volume, bool is_frozen);
  Result<void> thaw(const std::string& volume);
  Result<void> stop_writes(const std::string& volume, bool kills);

  const ContainerDirectory& containers_;
  LiveContainers& live_;
  const Volumes& volumes_;
  const Gate& gate_;
  WorkPool freezer_{1};  // writes BuiltInDriver::frozen_volumes
};

}  // namespace skein
