// The text of a container's /etc/resolv.conf, from the node's file and the container's settings. Docker's rules.
#pragma once
#include <string>

#include "events/proto/types.pb.h"

namespace skein {

enum class Resolver : unsigned char {
  of_node,  // it has the node's network
  direct,   // it asks the node's servers from a network of its own, which has only IPv4
  direct_with_ipv6,
  embedded,  // 127.0.0.11 answers, and asks the node's servers from the node's network (netmesh/dns/dns_server.h)
};

struct NodeResolvConf {
  std::string own;       // /etc/resolv.conf
  std::string upstream;  // the servers behind systemd-resolved; empty: not known

  static NodeResolvConf read();
};

// Each kind of setting in `dns` replaces the node's lines of that kind. The search domain "." means none.
// A network of its own cannot reach servers on the node's loopback interface. If no other is known, it gets Google's.
std::string resolv_conf_text(const NodeResolvConf& node, const DnsConfig& dns, Resolver resolver);

}  // namespace skein
