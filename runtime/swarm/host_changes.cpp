// The functions of SwarmNode that react to changes of the machine: its address, and its firewall rules.
#include <spdlog/spdlog.h>

#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/swarm_node.h"

namespace skein {

// Sockets, the session and Raft's peers all depend on the address, so the membership starts again, as after a restart
// of the daemon. If that fails, the stopped membership still has the old address, and the next call tries again.
void SwarmNode::follow_address() {
  const std::unique_lock changing{changing_, std::try_to_lock};
  if (!changing) return;
  const auto here = membership();
  if (!here) return moving_key_.reset();
  NodeFile file = here->file();
  if (!follow_interface(file) && !moving_key_) return;
  const bool is_first_attempt = !moving_key_;
  if (is_first_attempt) moving_key_ = here->unlock_key();
  here->stop();
  file.managers = here->managers();
  Result<void> moved = write_node_file(swarm_dir() + "/node.json", file);
  if (moved) moved = begin_again(*moving_key_, LogStart::resume);
  if (moved) {
    moving_key_.reset();
    spdlog::info("swarm: address changed interface={} address={} data_path={}", file.interface, file.addr,
                 file.data_path_addr);
  } else if (is_first_attempt) {
    spdlog::error("swarm: cannot use the new address, retrying address={} error={:?}", file.addr, moved.refusal().text);
  }
}

// A locked manager does not know which tasks it is to have.
void SwarmNode::sweep_networks() {
  const std::unique_lock changing{changing_, std::try_to_lock};
  if (changing && !is_locked()) apply_networks();
}

}  // namespace skein
