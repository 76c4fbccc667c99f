// Names of the swarm as tasks may ask for them. Pure; a value made once for each network state and shared.
//
//   <service>, its aliases          the virtual IP; without one (dnsrr) the serving tasks
//   tasks.<service>, tasks.<alias>  the serving tasks
//   <task>, hostname, container id  that task, serving or not
//   any of these and ".<network>"   likewise, on that network only
// On networks of the node alone: containers by name, id, hostname and aliases.
// Names are seen on shared networks only; the ingress network has none. Case does not matter.
// A service's own name and its aliases stand for IPv4 addresses only, as in Docker: a server that listens on IPv4 alone
// would refuse clients that try IPv6 first. All other names give both families.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "events/proto/network_proxy.pb.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

class DnsNames {
 public:
  struct Named {
    std::vector<Ipv4> addresses;
    bool has_six = true;  // may be asked for the IPv6 addresses beside them
  };

  DnsNames() = default;
  // Without the overlays of `left_out`. What it reads for an overlay must be part of zone_digests().
  DnsNames(const WantedNetwork& wanted, const NetworkIndex& index, const std::set<std::string>& left_out);
  DnsNames(const ProxyNames& message, const DnsNames& before);  // shares the kept zones with `before`
  ProxyNames message() const;

  // Asked by a task on these networks, in its order. No value: the swarm knows no such name there.
  std::optional<Named> find(const std::string& name, const std::vector<std::string>& networks) const;
  std::vector<std::string> sixes_of(const std::vector<Ipv4>& addresses) const;  // their IPv6 ones, where there are any
  Ipv4 beside(const std::string& six) const;  // the IPv4 address of who has this one of IPv6; none: nobody
  std::optional<std::string> name_of(Ipv4 address, const std::vector<std::string>& networks) const;

 private:
  struct Names {
    std::string network;
    std::map<std::string, Named> named;
    std::map<Ipv4, std::string> names;
  };
  static void add_tasks(const Overlay& overlay, Names& names);
  Names& add_zone(const std::string& id);
  void add_own(const WantedNetwork& wanted, const std::set<std::string>& left_out);
  static void add_container(const WantedSandbox& sandbox, const TaskNetwork& attachment, Names& names);
  static void add_service(const MeshService& service, const std::string& id, const Overlay& overlay, Names& names);
  std::map<std::string, std::shared_ptr<Names>> networks_;  // by id; only constructors write to a zone
  std::map<Ipv4, std::string> sixes_;
};

}  // namespace skein::mesh
