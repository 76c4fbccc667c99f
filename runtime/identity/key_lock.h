// KeyLock: autolock on a manager's disk. The data key opens the log, and the log holds every secret of the swarm.
//
//   <dir>/data.key       the data key: in the clear, or sealed under the unlock key while the swarm is auto-locked
//   swarm-node.key       the node's own key: in the clear, or encrypted under a pass phrase derived from the data key
//
// So the unlock key stands above one file, which is replaced atomically: turning the lock, rotating its key and a crash
// in the middle of either leave a manager that opens with the old key or the new. A manager that was away while the key
// was rotated still opens with the old one, and follows the log then.
// Threads: one at a time. Errors: unauthenticated ("invalid key"); fault, naming the file.
// Source: swarm-features 13.6; unlike there the log itself is not sealed anew.
#pragma once
#include <memory>
#include <string>

#include "events/base/rng.h"
#include "events/store/data_key.h"
#include "runtime/identity/node_identity.h"

namespace skein {

// SWMKEY-1- and 32 random bytes in base64 without padding (swarmkit manager/encryption).
std::string make_unlock_key(Rng& rng);
bool is_unlock_key(std::string_view text);  // has that form; if not, Docker says "invalid key string"

// The identity of the manager in `dir`. Refused: fault, naming the damaged file.
Result<std::unique_ptr<NodeIdentity>> open_manager_identity(const std::string& dir, const DataKey& key);

class KeyLock {
 public:
  static bool is_locked(const std::string& dir);
  // Makes the data key of a new manager. `unlock_key` matters only if it is locked.
  static Result<std::unique_ptr<KeyLock>> open(const std::string& dir, const std::string& unlock_key);

  const DataKey& data_key() const { return data_key_; }  // LmdbLog::Options::data_key
  std::string pass_phrase() const;                       // for NodeIdentity::open

  // What the log says now: this key, or none ("") and both files in the clear.
  Result<void> follow(const std::string& unlock_key, NodeIdentity& identity);
  // This node is no manager any more: its own key must not hang on the data key, which goes.
  Result<void> end(NodeIdentity& identity);

 private:
  KeyLock(std::string path, const DataKey& key) : path_{std::move(path)}, data_key_{key} {}

  const std::string path_;
  const DataKey data_key_;
};

}  // namespace skein
