// TunnelDevices: makes a WantedTunnel true in the calling thread's network namespace. One thread; the calls block.
//
// A device is named skw<namespace>-<way>, because wireguard-go's sockets are in one folder for the whole machine.
// It has the node's tunnel address, and the node's address for its way.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "actors/ports/tunnel_port.h"
#include "netmesh/kernel/host_firewall.h"
#include "netmesh/kernel/links.h"
#include "netmesh/kernel/tunnel_routes.h"

namespace skein::mesh {

bool has_tunnel_links();
Result<void> remove_tunnel();  // all devices, routes and rules

class TunnelDevices {
 public:
  TunnelDevices(std::string key_path, RunProgram run);

  // Without `sweeps`, it does only what differs from the last call, and a change of routes starts no program.
  // A failure does not keep it from the other devices. REQUIRES wanted->own.
  void apply(const std::shared_ptr<const WantedTunnel>& wanted, bool sweeps);
  const TunnelSeen& seen() const { return seen_; }
  const std::map<TunnelWay, int>& indexes() const { return indexes_; }  // of the devices that exist

 private:
  std::string name_of(TunnelWay way) const;
  Result<void> make_links(const WantedTunnel& wanted);
  Result<void> make_link(Links& links, TunnelWay way, const WantedTunnel& wanted, const SeenLink* have);
  Result<void> configure(TunnelWay way, const WantedDevice& device);
  Result<void> route(const WantedTunnel& wanted, bool reads);

  const std::string key_path_;
  const RunProgram run_;
  const std::string prefix_;
  std::shared_ptr<const WantedTunnel> applied_;
  std::map<TunnelWay, int> indexes_;
  TunnelHops hops_;
  TunnelSeen seen_;
};

}  // namespace skein::mesh
