// StateFile: the leader's last network state on disk, so that a restarted node balances and answers names before it
// hears from a leader. Keys are left out. One thread.
//
// The file is a NetworkState, followed by later NetworkChanges. Each of those is field 1024, and ends with its
// 64-bit XXH3, least significant byte first. The file is rewritten when they are larger than the state.
#pragma once
#include <cstddef>
#include <memory>
#include <string>

#include "actors/plan/network/swarm_networks.h"
#include "events/base/result.h"

namespace skein::mesh {

class StateFile {
 public:
  explicit StateFile(std::string path);  // reads it; changes that a crash has left incomplete are ignored
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  const std::shared_ptr<const SwarmNetworks>& state() const { return state_; }  // null: none, or a damaged file
  // Afterwards state() is `state`, even if writing has failed. REQUIRES: it is not null, unless state() is null too.
  Result<void> save(std::shared_ptr<const SwarmNetworks> state);
  Result<void> remove();

 private:
  bool append_changes_since(const SwarmNetworks& before);
  Result<void> rewrite();

  const std::string path_;
  std::shared_ptr<const SwarmNetworks> state_;
  std::size_t room_ = 0;  // bytes that may be appended; 0 if the file may differ from state_
};

}  // namespace skein::mesh
