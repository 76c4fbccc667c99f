// DriverMounts: mounts volumes of other drivers for users, and ends each mount once, also after a restart.
//
// Invariants: a mount is in the ledger from before its Mount until its Unmount has succeeded. An Unmount that the
// driver may not expect, because an earlier call has had no clear result, is sent only while no user on this node holds
// the volume: many plugins count calls and ignore ids. An Unmount that fails is repeated in the background: without end
// while the driver is not reached, else ten times.
// Threads: any but an actor's. Calls take the volume's lock and wait for the driver, except where noted.
#pragma once
#include <set>
#include <string>

#include "actors/ports/claim_registry.h"
#include "runtime/containers/drivers/mount_ledger.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/drivers/volume_records.h"
#include "runtime/system/work_pool.h"

namespace skein {

class DriverMounts {
 public:
  DriverMounts(std::string folder, VolumeDrivers& drivers, const VolumeRecords& records, ClaimRegistry& claims);

  // Returns the folder with the volume's files. After any result, the caller calls release().
  Result<std::string> mount(LedgerEntry entry);
  bool has_mounts(const std::string& user) const;  // does not wait
  // The users whose mount is held or unsure. Does not wait.
  std::set<std::string> mounters_of(const std::string& volume) const;
  void release(const std::string& user);
  // At the daemon's start: ends the mounts of all but `users` in the background. Does not wait.
  void release_all_but(const std::set<std::string>& users);

  // These two need the volume's lock. The first tries the outstanding unmounts, and returns who holds the volume.
  std::set<std::string> users_after_unmounts(const std::string& volume);
  void forget(const std::string& volume) const;

 private:
  struct Retry {
    std::string volume, id;
    unsigned rounds = 0, refusals = 0;
  };
  ResourceLock lock(const std::string& volume) { return claims_.lock({NodeResource::Kind::volume, volume}); }
  Volume volume_of(const LedgerEntry& entry) const;
  // These two need the volume's lock.
  Result<void> unmount(LedgerEntry entry, VolumeDriver::Patience patience);
  Result<void> unmount_outstanding(const std::string& volume, VolumeDriver::Patience patience);
  void retry_later(Retry retry);
  void retry_now(Retry retry);

  const MountLedger ledger_;
  VolumeDrivers& drivers_;
  const VolumeRecords& records_;
  ClaimRegistry& claims_;
  WorkPool retries_{16, WorkPool::Stalls::replaced};
};

}  // namespace skein
