// MountLedger: the mounts that drivers hold for this node, on disk, so that the next daemon can end them.
//
// One file for each mount: <user>-<key of the volume>-<id>.<state>, which contains the driver's and the volume's name.
// It is flushed before the driver is called. A state changes by rename, which needs no free space.
// Threads: any at once. An entry is changed only under its volume's lock, or before the daemon serves requests.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/drivers/volume_driver.h"

namespace skein {

struct LedgerEntry {
  enum class State : unsigned char {
    held,   // mounted, and its user needs it
    due,    // mounted, and to be unmounted
    unsure  // a call is under way or has had no clear result: the driver may or may not count this mount
  };
  std::string user, id;  // hex digits
  std::string driver, volume;
  State state = State::unsure;
};

class MountLedger {
 public:
  explicit MountLedger(std::string folder) : folder_{std::move(folder)} {}

  std::vector<LedgerEntry> all() const { return matching({}); }
  std::vector<LedgerEntry> of_user(const std::string& user) const;
  std::vector<LedgerEntry> of_volume(const std::string& name) const;

  Result<void> add(const LedgerEntry& entry) const;  // creates the folder
  Result<void> set_state(LedgerEntry& entry, LedgerEntry::State state) const;
  void erase(const LedgerEntry& entry) const;

 private:
  std::vector<LedgerEntry> matching(const std::string& part) const;  // of the file's name
  std::string path_of(const LedgerEntry& entry, LedgerEntry::State state) const;

  const std::string folder_;
};

}  // namespace skein
