// VolumeAbsences: why this node lacks the data of a plain volume that the log places on it.
//
// A log from a backup can be older than a move, and can be restored on a machine that never had the node's volumes.
// The files of a volume can be deleted, or be on a disk that is not mounted. Without these notes a task would then
// start with an empty volume. A volume that a user has removed has no note.
//
//   <folder>/gone/NAME   the node's id and the index of the move, and a line that says where the data is
//   <folder>/restored    the node's id and the last index of the backup from which this machine was restored
//   <folder>/had/NAME    this machine has had the volume since then
//   <present>/NAME       it was created here, and not removed. Outside the volumes' folder, which may be a mount
//
// Names are those of local volumes. Threads: any. A note that cannot be written is left out: a full disk prevents
// neither a move nor a restore.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein {

// A volume on a node, as of the record `index`.
struct VolumeOnNode {
  std::string name, node_id;
  std::uint64_t index = 0;
  std::string elsewhere = {};  // the host name of another node that has the data; empty: this one has
};

class VolumeAbsences {
 public:
  VolumeAbsences(std::string folder, std::string present) : folder_{std::move(folder)}, present_{std::move(present)} {}

  void note_presence(const std::string& name) const;
  void note_removal(const std::string& name) const;
  bool was_present(const std::string& name) const;
  void note_move(const VolumeOnNode& from, const std::string& to_hostname) const;
  void note_adoption(const std::string& name, const std::string& kept_as) const;  // by a volume of the driver `skein`
  void forget(const std::string& name) const;                                     // either of these
  void note_restore(const std::string& node_id, std::uint64_t last_index,
                    const std::vector<std::string>& present) const;

  // Before a task mounts the volume of `home`. Refused (failed_precondition): its data is not here. If the home
  // is older than the move, an existing volume is refused too: another container has created it since.
  Result<void> check(const VolumeOnNode& home, bool exists) const;

 private:
  bool is_from_backup(const VolumeOnNode& home) const;
  void write(const std::string& kind, const std::string& name, const std::string& content) const;

  const std::string folder_, present_;
};

}  // namespace skein
