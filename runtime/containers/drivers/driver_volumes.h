// DriverVolumes: the part of the volume store for drivers other than `local`.
//
// The driver decides whether a volume exists. This node has a record of each volume that it has created, used or
// inspected. A name with a record always means that driver's volume, also while the driver is down. A record is dropped
// when the driver neither finds nor lists the volume. For a name without a record, all drivers are asked briefly.
// Threads: any but an actor's. Errors: Docker's texts, without the caller's "create NAME: ".
// Source: moby volume/service.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "runtime/containers/drivers/driver_mounts.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/drivers/volume_records.h"

namespace skein {

Refusal volume_name_taken(const std::string& name, const std::string& driver);

class DriverVolumes {
 public:
  enum class Change : unsigned char { created, found, removed, forgotten };  // found and forgotten: only the record
  using OnChange = std::function<void(const Volume&, Change)>;
  using Found = Result<std::optional<Volume>>;
  // `folder` is created when it is first needed.
  DriverVolumes(const std::string& folder, PluginFolders plugins, ClaimRegistry& claims, OnChange on_change);
  ~DriverVolumes() { drivers_.stop(); }
  DriverVolumes(const DriverVolumes&) = delete;
  DriverVolumes& operator=(const DriverVolumes&) = delete;

  VolumeDrivers& drivers() { return drivers_; }
  const VolumeRecords& records() const { return records_; }
  DriverMounts& mounts() { return mounts_; }

  // Asks the drivers that `is_wanted` accepts, all at once. For one that fails, its records are listed.
  VolumeListing list(const std::function<bool(const std::string& driver)>& is_wanted);

  // These three need the volume's lock, and a name that no local volume has.
  Found look_up(const std::string& name);
  // Finds the volume, or creates it if `wanted` names a driver other than `local`.
  Found find_or_create(const Volume& wanted);
  // With `force`, the record is dropped even if the driver fails; the failure is still returned.
  Result<void> remove(const std::string& name, bool force);

 private:
  Found confirm(const Volume& recorded);
  Found search(const std::string& name);
  Found create(const Volume& wanted);
  Found record(Volume volume, Change change);
  void forget(const Volume& volume, Change change);

  const OnChange on_change_;
  VolumeDrivers drivers_;
  const VolumeRecords records_;
  DriverMounts mounts_;
};

}  // namespace skein
