#include "runtime/identity/key_lock.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <span>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/store/disk_file.h"
#include "runtime/identity/base36.h"

namespace skein {
namespace {

constexpr std::string_view kUnlockKeyPrefix = "SWMKEY-1-";
constexpr std::size_t kUnlockKeyBytes = 32;
constexpr std::size_t kUnlockKeyDigits = 43;

std::string data_key_file(const std::string& dir) { return dir + "/data.key"; }

std::string pass_phrase_of(const DataKey& key) {
  const std::string text = "skein node key\n" + std::string{key.bytes()};
  return sha256_in_base36(text, 50);
}

}  // namespace

std::string make_unlock_key(Rng& rng) {
  std::array<unsigned char, kUnlockKeyBytes> bytes{};
  rng.fill(std::as_writable_bytes(std::span{bytes}));
  std::array<unsigned char, 48> text{};
  const int size = EVP_EncodeBlock(text.data(), bytes.data(), static_cast<int>(bytes.size()));
  std::string key{kUnlockKeyPrefix};
  key.append(reinterpret_cast<const char*>(text.data()), static_cast<std::size_t>(size));
  while (key.back() == '=') key.pop_back();
  return key;
}

bool is_unlock_key(std::string_view text) {
  if (!text.starts_with(kUnlockKeyPrefix)) return false;
  text.remove_prefix(kUnlockKeyPrefix.size());
  return text.size() == kUnlockKeyDigits && is_alphanumeric_or(text, "+/");
}

// The pass phrase follows from the data key, so it cannot be mistyped.
Result<std::unique_ptr<NodeIdentity>> open_manager_identity(const std::string& dir, const DataKey& key) {
  auto identity = NodeIdentity::open(dir + "/certificates", pass_phrase_of(key));
  if (identity || identity.refusal().code != Errc::unauthenticated) return identity;
  return damaged_identity_file(dir + "/certificates/swarm-node.key");
}

bool KeyLock::is_locked(const std::string& dir) { return DataKey::is_locked(data_key_file(dir)); }

// A key is made for a new log only: with another one the log that is there would be noise.
Result<std::unique_ptr<KeyLock>> KeyLock::open(const std::string& dir, const std::string& unlock_key) {
  const std::string log = dir + "/log/data.mdb";
  if (!path_exists(data_key_file(dir)) && path_exists(log))
    return Refusal{
        Errc::fault,
        data_key_file(dir) + " is missing: it is needed to read the event log in " + dir +
            "/log. Restore this file, restore a backup, or remove this manager from the swarm and join it again"};
  if (auto cleared = clear_replaced_secrets(data_key_file(dir)); !cleared) return cleared.refusal();
  auto key = DataKey::load_or_create(data_key_file(dir), unlock_key);
  if (!key && key.refusal().code == Errc::failed_precondition) return Refusal{Errc::unauthenticated, "invalid key"};
  if (!key) return key.refusal();
  return std::unique_ptr<KeyLock>{new KeyLock{data_key_file(dir), *key}};
}

std::string KeyLock::pass_phrase() const { return pass_phrase_of(data_key_); }

// The node's key is never sealed by a data key that others could read, but for a moment on the way.
Result<void> KeyLock::follow(const std::string& unlock_key, NodeIdentity& identity) {
  if (unlock_key.empty()) {
    if (is_locked(path_.substr(0, path_.rfind('/'))))
      if (auto stored = data_key_.store(path_, {}); !stored) return stored;
    return identity.set_pass_phrase({});
  }
  if (auto set = identity.set_pass_phrase(pass_phrase()); !set) return set;
  if (auto fits = DataKey::load_or_create(path_, unlock_key); fits && DataKey::is_locked(path_)) return {};
  return data_key_.store(path_, unlock_key);
}

Result<void> KeyLock::end(NodeIdentity& identity) {
  if (auto set = identity.set_pass_phrase({}); !set) return set;
  return remove_secret_file(path_);
}

}  // namespace skein
