// StateFile: the leader's last network state on disk, so that a restarted node balances and answers names before it
// hears from a leader. Keys are left out. One thread.
//
// The file is a NetworkState, followed by the NetworkChanges since. Each of those is field 1024, and ends with its
// 64-bit XXH3, least significant byte first. The file is written anew when they are larger than the state, and when it
// is closed, because release 0.2 ignores them.
#pragma once
#include <cstddef>
#include <memory>
#include <string>

#include "actors/ports/network_plane.h"

namespace skein::mesh {

class StateFile {
 public:
  explicit StateFile(std::string path);  // reads it; changes that a crash has left incomplete are ignored
  ~StateFile();
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  const std::shared_ptr<const NetworkState>& state() const { return state_; }  // null: none, or a damaged file
  // state() is the wanted one afterwards, also if it cannot be written. REQUIRES: that is null only if state() is.
  Result<void> save(const WantedNetwork& wanted);
  Result<void> remove();

 private:
  bool append(const NetworkStep& step);
  Result<void> rewrite();

  const std::string path_;
  std::shared_ptr<const NetworkState> state_;
  std::size_t room_ = 0;  // bytes that may be appended; 0 if the file may differ from state_
  bool has_changes_ = false;
};

}  // namespace skein::mesh
