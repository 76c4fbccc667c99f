// Volumes: the node's store of volumes. A local one is <root>/<name>/_data, with volume.json beside it.
//
// Is: the local driver: made on demand or by name, filled once from the image's directory that they cover, removed by
// name, or with their container. With the options type, device and o a volume is a mount (tmpfs, nfs, a
// disk), made when a container needs it and taken away when the last one has gone. Names are unique among all drivers;
// volumes of the others are passed on to DriverVolumes, which keeps its files in <root>/.drivers.
// Invariants: a volume is filled by one thread only, and only while it is empty (moby: copy-up). A volume that has a
// user is neither unmounted nor removed. Users and locks are those of the ClaimRegistry, so a mount that hangs delays
// only the users of that volume. A volume that the log knows is neither created empty for a container, nor pruned, nor
// removed while its service exists (volumes_guard.cpp).
// Threads: any at once. Errors: Docker's texts: "get x: no such volume", "create x: ...". Source: moby volume/local.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "runtime/containers/drivers/volume_driver.h"
#include "runtime/containers/files/volume_absences.h"
#include "runtime/plugins/plugin_address.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/mutex.h"

namespace skein {

class DriverVolumes;
class KnownVolumes;
class VolumeDrivers;

bool is_volume_name(const std::string& name);             // of a local one
bool has_other_driver(const std::vector<Mount>& mounts);  // of a container's record

class Volumes {
 public:
  Volumes(std::string root, ClaimRegistry& claims, PluginFolders plugins = no_plugin_folders());
  ~Volumes();
  Volumes(const Volumes&) = delete;
  Volumes& operator=(const Volumes&) = delete;

  VolumeDrivers& drivers() const;
  const VolumeAbsences& absences() const { return absences_; }
  KnownVolumes& known() const { return *known_; }

  // What is there stays as it is. Refused: a bad name or option, or another driver has a volume of this name.
  Result<Volume> create(Volume wanted);
  // What this node has stored about a volume of any driver. Waits for no driver.
  Result<Volume> find(const std::string& name) const;
  Result<Volume> inspect(const std::string& name);  // asks the drivers, unless the volume is local
  std::vector<Volume> list() const;                 // the local ones
  VolumeListing list_of(const std::function<bool(const std::string& driver)>& is_wanted);  // sorted by name
  // The names of those whose data is not on this node: mounts, and those of drivers with global scope. Sorted. Reads no
  // disk and waits for no mount.
  std::vector<std::string> names_of_mounts() const;
  // Of its files; 0 for what is mounted.
  std::uint64_t size_bytes(const std::string& name) const;
  // The name is free before the files are deleted. Refused (conflict): it has a user, contains a mount, or a
  // service needs it.
  // `force`: a volume whose driver fails is forgotten.
  Result<void> remove(const std::string& name, bool force = false);
  Result<void> prune(const std::string& name);   // also refused (conflict) after keep_for_task(), and if it is owned
  bool is_owned(const std::string& name) const;  // by the log, on this node; also if its service was removed
  // A move stops a task, and starts it on another node. Until the next ensure() or rename(), no prune takes the volume.
  void keep_for_task(const std::string& name);
  // Gives a local volume another name, and flushes that. `may` is asked under the volume's lock, with the ids of its
  // users, of which some may have ended; they get a new volume at their next start. Refused: not_found; already_exists;
  // it has mount options.
  using MayRename = std::function<Result<void>(const std::vector<std::string>& users)>;
  Result<void> rename(const std::string& name, const std::string& new_name, const MayRename& may = {});
  // The same for a folder on this file system that has _data, and is not a volume yet. It is kept for a task.
  Result<void> adopt(const std::string& folder, const std::string& name);
  // Deletes the files of volumes whose removal was interrupted. Call before the first remove().
  void finish_removals() const;

  // Call before ensure(), so that no removal comes between ensure() and the container's start.
  void use(const std::string& name, const std::string& container);
  // Unmounts the volumes among the result of ClaimRegistry::release(), unless they have a user again.
  void unmount_unused(const std::vector<NodeResource>& released);

  // The one listener hears of every volume that is made (or removed) from now on, on the thread that does it, and must
  // not block. With an empty one: once this returns, nobody is told any more.
  using OnChange = std::function<void(const Volume& volume, bool made)>;
  void on_change(OnChange told);
  void on_name_change(std::function<void(const std::string& name)> told);  // likewise, for a second listener

  // Call before ensure() for a task. Refused, until create() is called: the data is not on this node.
  Result<void> check_home(const VolumeOnNode& home) const;
  // The same for any other use, by the places that this node knows.
  Result<void> check_place(const Mount& mount) const;
  void set_home_name(const std::string& name, const std::string& in_log) const;  // if that has a template
  // Call before ensure() for a container that has used the volume. Refused, until create() is called: its folder or its
  // disk is missing.
  Result<void> check_present(const std::string& name) const;
  // True if the volume was not removed, but its folder is missing or is a placeholder: a new volume that ensure() has
  // created under that name. create() ends this state.
  bool is_lost(const std::string& name) const;
  // Makes the volume if there is none, and mounts it if it is a local mount. `mount.source` is its name. `anonymous`:
  // nobody has chosen that name, so that a prune may take the volume.
  Result<Volume> ensure(const Mount& mount, bool anonymous = false);
  bool is_mounted(const std::string& name) const;
  // Copies what `root` holds at `target` into the volume, if the volume is empty and there is such a directory.
  Result<void> copy_up(const std::string& name, const std::string& data_dir, const std::string& root,
                       const std::string& target);

  // Mounts a volume of another driver, which `mount` names, and returns its folder. `user` is an id of hex digits.
  // After any result, its mounts must be released (drivers/driver_mounts.h).
  Result<std::string> mount_by_driver(const Mount& mount, const std::string& user);
  bool has_driver_mounts(const std::string& user) const;
  std::set<std::string> mounters_of(const std::string& name) const;  // by a driver, or about to; does not wait
  // Whether the name is that of a volume of the driver `skein` in which this node has a part.
  Result<bool> is_built_in(const std::string& name) const;
  // Whether the name is that of a local volume, too. False while the swarm is locked or has not started.
  bool is_local_and_built_in(const std::string& name) const;
  void forget_built_in(const std::string& name);  // the node's record of one that is gone
  void release_driver_mounts(const std::string& user);
  void release_driver_mounts_but(const std::set<std::string>& users);  // at the daemon's start; does not wait

 private:
  std::string dir(const std::string& name) const { return root_ + "/" + name; }
  Result<Volume> find_local(const std::string& name) const;
  Result<void> remove_unused(const std::string& name, bool force, bool is_prune);
  Result<void> check_removal(const std::string& name) const;
  std::string home_name(const std::string& name) const;
  void notify(const Volume& volume, bool made) const;
  void note_mount(const Volume& volume, bool exists);
  bool is_placeholder(const std::string& name) const;  // see is_lost()
  void note_presence(const Volume& volume) const;
  // These five need the volume's lock.
  Result<void> give_name(const std::string& folder, const std::string& name);
  Result<Volume> find_or_make(Volume wanted);
  Result<Volume> make(const Volume& wanted);
  Result<void> mount_if_needed(const Volume& volume);
  void unmount(const std::string& name) const;

  const std::string root_;
  const VolumeAbsences absences_{root_ + "/.absences", root_ + ".present"};
  ClaimRegistry& claims_;
  CallbackSlot<const Volume&, bool> on_change_;
  CallbackSlot<const std::string&> on_name_change_;
  const std::unique_ptr<KnownVolumes> known_;
  mutable Mutex mutex_;
  std::set<std::string> mounts_ GUARDED_BY(mutex_);
  const std::unique_ptr<DriverVolumes> others_;
};

}  // namespace skein
