// DataKey: the 32 bytes that seal a manager's log at rest. Wiped from memory when it goes.
//
// Kept in a file of its own (mode 0600, beside the log): 32 bytes or, when the cluster is auto-locked, those sealed
// under the unlock key. Never logged, never part of an error text.
// Value type; any thread. Errors: Errc::fault naming the file; a wrong unlock key is Errc::failed_precondition.
#pragma once
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"

namespace skein {

class DataKey {
 public:
  static constexpr std::size_t kBytes = 32;

  static DataKey random();
  static std::vector<DataKey> random(std::size_t count);  // quicker than one by one
  static DataKey from_bytes(std::string_view bytes);      // REQUIRES kBytes of them
  // Reads the key in `path`, or makes one there that has reached the disk on return. Refuses a file others can read.
  // `unlock_key` is needed, and used, only if the key is locked.
  static Result<DataKey> load_or_create(const std::string& path, std::string_view unlock_key = {});
  static bool is_locked(const std::string& path);
  // Replaces what is in `path`, atomically, and overwrites the old file. An empty unlock key: in the clear.
  Result<void> store(const std::string& path, std::string_view unlock_key) const;

  DataKey(const DataKey&) = default;
  DataKey& operator=(const DataKey&) = default;
  ~DataKey();

  std::string_view bytes() const { return {bytes_.data(), bytes_.size()}; }

  // Sealed under `unlock_key` (any length above zero; it is random, as Docker's SWMKEY is, so one SHA-256 derives).
  std::string wrap(std::string_view unlock_key) const;
  static Result<DataKey> unwrap(std::string_view wrapped, std::string_view unlock_key);

 private:
  DataKey() = default;
  std::array<char, kBytes> bytes_{};
};

}  // namespace skein
