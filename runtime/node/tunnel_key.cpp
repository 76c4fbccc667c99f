#include "runtime/node/tunnel_key.h"

#include <filesystem>
#include <system_error>

#include "events/base/files.h"
#include "events/store/disk_file.h"
#include "netmesh/kernel/wireguard.h"
#include "runtime/identity/key_lock.h"

namespace skein {

std::string tunnel_key_path(const DaemonConfig& config) { return config.data_root + "/swarm/tunnel.key"; }

Result<std::string> place_tunnel_key(const DaemonConfig& config) {
  const std::string on_disk = tunnel_key_path(config), in_memory = config.exec_root + "/tunnel.key";
  const bool is_locked = KeyLock::is_locked(config.data_root + "/swarm");
  std::error_code error;
  if (is_locked != std::filesystem::is_symlink(on_disk, error)) {
    Result<void> moved = replace_file(is_locked ? in_memory : on_disk, read_text(on_disk));
    if (moved) moved = remove_secret_file(is_locked ? on_disk : in_memory);
    if (!moved) return moved.refusal();
    if (is_locked) std::filesystem::create_symlink(std::filesystem::absolute(in_memory), on_disk, error);
    if (is_locked && error) return Refusal{Errc::fault, "cannot create " + on_disk + ": " + error.message()};
  }
  return mesh::wireguard_public_key(is_locked ? in_memory : on_disk);
}

}  // namespace skein
