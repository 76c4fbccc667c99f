// IncomingCopy: the folder in which a node receives a plain volume (local_moves.h), locked while this object exists.
//
// Its content comes from another node, which is trusted with the data, not with this machine. Threads: one at a time.
#pragma once
#include <string>
#include <utility>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/system/gate.h"

namespace skein {

class IncomingCopy {
 public:
  // Creates the folder. Waits for its previous user, whose connection may be dead without that being known yet.
  static Result<IncomingCopy> open(const std::string& folder, const Gate& gate);

  std::string copy() const { return folder_ + "/copy"; }
  std::string config() const { return folder_ + "/rsyncd.conf"; }
  std::string volume() const;  // its name; empty before the first pass
  bool is_whole() const;
  bool has_volume() const;  // false: the source has none, or the copy has been installed

  Result<void> begin_pass(const std::string& name) const;
  // exhausted: the disk has less than its reserve, which is a twentieth of it, and 1 GiB at most.
  Result<void> check_space(const std::string& hostname) const;
  Result<void> end_pass() const;  // flushes
  // Refuses what a plain volume's folder cannot have, such as mount options or a link in place of _data.
  Result<void> check_layout() const;
  Result<void> remove() const;

 private:
  IncomingCopy(std::string folder, UniqueFd lock) : folder_{std::move(folder)}, lock_{std::move(lock)} {}
  std::string marker() const { return folder_ + "/whole"; }

  std::string folder_;
  UniqueFd lock_;
};

}  // namespace skein
