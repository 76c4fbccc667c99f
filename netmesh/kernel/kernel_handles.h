// Everything the mesh touches the node with, opened once in one network namespace and shared by reader and applier.
//
// Not thread-safe; all sockets stay in the namespace of the thread that called open(), and sysctls are read and written
// from the calling thread, so that thread must not move to another namespace afterwards.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "netmesh/kernel/flows.h"
#include "netmesh/kernel/links.h"
#include "netmesh/kernel/listeners.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/kernel/sandboxes.h"
#include "netmesh/plan/balancer.h"

namespace skein::mesh {

struct KernelHandles {
  Links links;
  Nft nft_ip;
  Nft nft_ip6;
  Nft nft_bridge;
  Netlink netfilter;  // for the generation of those tables
  Flows flows;
  Listeners listeners;
  Sandboxes sandboxes;
  std::string memory_path;
  Balancer balancer = Balancer::nftables;
  bool can_seal = false;  // this kernel has IPsec

  // Run work in a space's namespace; the node's own is this thread's. The second opens a socket there.
  Result<void> in(const std::string& space, const std::function<Result<void>()>& work) const;
  Result<void> in(const std::string& space, const std::function<Result<void>(Links&)>& work);
};

Result<std::unique_ptr<KernelHandles>> open_handles(const std::string& netns_folder, const std::string& memory_path);

}  // namespace skein::mesh
