// WireGuard on this machine: its key, and devices of the kernel or else of wireguard-go, which `wg` configures alike.
//
// A process of wireguard-go outlives the daemon, and ends when its device is removed. The calls block.
#pragma once
#include <string>

#include "events/base/result.h"
#include "netmesh/kernel/host_firewall.h"
#include "netmesh/kernel/links.h"
#include "netmesh/plan/wireguard_edits.h"

namespace skein::mesh {

bool has_kernel_wireguard();  // loads its module
// The public key, 32 bytes, of the private one in this file. Creates the file if it is missing or damaged.
Result<std::string> wireguard_public_key(const std::string& path);
Result<std::string> wireguard_private_key(const std::string& path);  // in base64

Result<void> make_wireguard(Links& links, const RunProgram& run, const std::string& name);
Result<SeenWireguard> read_wireguard(const RunProgram& run, const std::string& name);
Result<void> edit_wireguard(const RunProgram& run, const std::string& name, const WireguardEdits& edits);

}  // namespace skein::mesh
