#include "runtime/swarm/backup_check.h"

#include <algorithm>

#include "runtime/identity/key_lock.h"
#include "runtime/swarm/node_file.h"

namespace skein {
namespace {

Result<void> check_files_in(const std::string& dir, const DataKey& key, const std::vector<std::string>& unlock_keys) {
  const auto gives_key = [&](const std::string& unlock_key) {
    const Result<DataKey> stored = DataKey::load_or_create(dir + "/data.key", unlock_key);
    return stored && stored->bytes() == key.bytes();
  };
  if (std::ranges::none_of(unlock_keys, gives_key)) return Refusal{Errc::fault, dir + "/data.key is damaged"};
  if (const auto identity = open_manager_identity(dir, key); !identity) return identity.refusal();
  const auto file = read_node_file(dir + "/node.json");
  return file ? Result<void>{} : file.refusal();
}

}  // namespace

Result<void> check_manager_files(const std::string& copy, const std::string& swarm_dir, const DataKey& key,
                                 const std::vector<std::string>& unlock_keys) {
  const Result<void> checked = check_files_in(copy, key, unlock_keys);
  if (checked) return {};
  Refusal why = checked.refusal();
  if (why.text.starts_with(copy)) why.text.replace(0, copy.size(), swarm_dir);
  return why;
}

}  // namespace skein
