// Volumes: named directories of this machine that outlive containers: <root>/<name>/_data, and volume.json beside it.
//
// Is: the local driver: made on demand or by name, filled once from the image's directory that they cover, removed by
// name, or with their container. With the options type, device and o a volume is a mount (tmpfs, nfs, a
// disk), made when a container needs it and taken away when the last one has gone. Is not: volume plugins.
// Invariants: a volume is filled by one thread only, and only while it is empty (moby: copy-up). A volume that has a
// user is neither unmounted nor removed. Users and locks are those of the ClaimRegistry, so a mount that hangs delays
// only the users of that volume.
// Threads: any at once. Errors: Docker's texts: "get x: no such volume", "create x: ...". Source: moby volume/local.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/mutex.h"

namespace skein {

struct Volume {
  std::string name{}, mountpoint{};
  std::map<std::string, std::string> options, labels{};
  WallTime created{};
  bool anonymous = false;
};

class Volumes {
 public:
  Volumes(std::string root, ClaimRegistry& claims);

  // What is there stays as it is. Refused: a bad name, an option the local driver does not know.
  Result<Volume> create(Volume wanted);
  Result<Volume> find(const std::string& name) const;
  std::vector<Volume> list() const;
  // The names of those that are mounts, sorted. Reads no disk and waits for no mount.
  std::vector<std::string> names_of_mounts() const;
  // Of its files; 0 for what is mounted.
  std::uint64_t size_bytes(const std::string& name) const;
  // The name is free before the files are deleted. Refused: it has a user (conflict), or cannot be unmounted.
  Result<void> remove(const std::string& name);
  // Deletes the files of volumes whose removal was interrupted. Call before the first remove().
  void finish_removals() const;

  // Call before ensure(), so that no removal comes between ensure() and the container's start.
  void use(const std::string& name, const std::string& container);
  // Unmounts the volumes among the result of ClaimRegistry::release(), unless they have a user again.
  void unmount_unused(const std::vector<NodeResource>& released);

  // The one listener hears of every volume that is made (or removed) from now on, on the thread that does it, and must
  // not block. With an empty one: once this returns, nobody is told any more.
  using OnChange = std::function<void(const std::string& name, bool made)>;
  void on_change(OnChange told);

  // The volume's data directory, mounted if it is a mount; makes the volume if there is none. `mount.source` is its
  // name. `anonymous`: nobody has chosen that name, so that a prune may take the volume.
  Result<std::string> ensure(const Mount& mount, bool anonymous = false);
  bool is_mounted(const std::string& name) const;
  // Copies what `root` holds at `target` into the volume, if the volume is empty and there is such a directory.
  Result<void> copy_up(const std::string& name, const std::string& data_dir, const std::string& root,
                       const std::string& target);

 private:
  std::string dir(const std::string& name) const { return root_ + "/" + name; }
  // These three need the volume's lock.
  Result<Volume> make(Volume wanted);
  Result<void> mount_if_needed(const Volume& volume);
  void unmount(const std::string& name) const;

  const std::string root_;
  ClaimRegistry& claims_;
  CallbackSlot<const std::string&, bool> on_change_;
  mutable Mutex mutex_;
  std::set<std::string> mounts_ GUARDED_BY(mutex_);
};

}  // namespace skein
