#include "netmesh/kernel/kernel_handles.h"

#include "netmesh/kernel/in_namespace.h"
#include "netmesh/kernel/ipsec.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {

Result<std::unique_ptr<KernelHandles>> open_handles(const std::string& netns_folder, const std::string& memory_path) {
  auto links = Links::open();
  if (!links) return links.refusal();
  auto nft_ip = Nft::open(kIpFamily);
  if (!nft_ip) return nft_ip.refusal();
  auto nft_ip6 = Nft::open(kIp6Family);
  if (!nft_ip6) return nft_ip6.refusal();
  auto nft_bridge = Nft::open(kBridgeFamily);
  if (!nft_bridge) return nft_bridge.refusal();
  auto netfilter = Netlink::open(NETLINK_NETFILTER);
  if (!netfilter) return netfilter.refusal();
  auto flows = Flows::open();
  if (!flows) return flows.refusal();
  auto listeners = Listeners::open();
  if (!listeners) return listeners.refusal();
  return std::unique_ptr<KernelHandles>{new KernelHandles{
      *std::move(links), *std::move(nft_ip), *std::move(nft_ip6), *std::move(nft_bridge), *std::move(netfilter),
      *std::move(flows), *std::move(listeners), Sandboxes{netns_folder}, memory_path, Balancer::nftables, can_seal()}};
}

Result<void> KernelHandles::in(const std::string& space, const std::function<Result<void>()>& work) const {
  return space == kNodeSpace ? work() : in_namespace(sandboxes.path_of(space), work);
}

Result<void> KernelHandles::in(const std::string& space, const std::function<Result<void>(Links&)>& work) {
  if (space == kNodeSpace) return work(links);
  return in_namespace(sandboxes.path_of(space), [&]() -> Result<void> {
    auto inside = Links::open();
    if (!inside) return inside.refusal();
    return work(*inside);
  });
}

}  // namespace skein::mesh
