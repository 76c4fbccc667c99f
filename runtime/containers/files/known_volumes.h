// KnownVolumes: where the log has the data of volumes, as the leader last told this node.
//
// It is stored in one file, so that it is known after a restart without a leader. A log that is restored from a
// backup may name an older place, so the newest place of each volume that this node has is kept, too.
// Threads: any.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/volume_places.pb.h"
#include "runtime/system/mutex.h"

namespace skein {

class KnownVolumes {
 public:
  using HasData = std::function<bool(const std::string& volume)>;
  KnownVolumes(std::string file, HasData has_data);

  // The places count only while this file exists. They are kept for the case that a backup of this node is restored.
  void set_member_file(std::string path);
  void set_node(const std::string& node_id);  // forgets what another node was told
  void apply(const VolumePlaces& told);       // ignores changes of other places than these
  void save();                                // if anything has changed
  VolumeHoldings holdings() const;            // without old copies

  // The newest of each kind. A volume of the driver `skein` is elsewhere, also on its owner.
  struct Places {
    std::optional<VolumePlace> here, needed_here, elsewhere, newer;
    bool has_newer_here = false;  // the log has gone back to a place from before the data came here
  };
  Places places_of(const std::string& volume) const;
  void accept_older_data(const std::string& volume);  // forgets `newer`

  // A command may arrive before the news of the one before it, so a refusal is repeated if news arrive soon.
  Result<void> check_patiently(const std::function<Result<void>()>& check) const;

 private:
  using ByService = std::map<std::string, VolumePlace>;

  void put(const VolumePlace& place, bool is_change) REQUIRES(mutex_);
  void note_newer_data(const std::map<std::string, ByService>& before) REQUIRES(mutex_);
  void note_older_data(const std::string& volume) REQUIRES(mutex_);
  Places find(const std::string& volume) const REQUIRES(mutex_);

  const std::string file_;
  const HasData has_data_;
  mutable Mutex mutex_;
  mutable CondVar changed_;
  std::string member_file_ GUARDED_BY(mutex_);
  std::string node_id_ GUARDED_BY(mutex_);
  std::uint64_t digest_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, ByService> places_ GUARDED_BY(mutex_);  // by volume
  std::map<std::string, VolumePlace> newer_ GUARDED_BY(mutex_);
  bool is_saved_ GUARDED_BY(mutex_) = true;
};

}  // namespace skein
