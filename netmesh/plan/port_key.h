// PortKey: a port of this node that is published, or on which a program of the node listens. Pure.
//
// A port that is published without an address is on all addresses of the node, IPv4 and IPv6. "0.0.0.0" and "::" stand
// for all addresses of one family, as in Docker.
#pragma once
#include <compare>
#include <cstdint>
#include <set>
#include <string>

#include "events/proto/types.pb.h"

namespace skein::mesh {

struct PortKey {
  PortConfig::Protocol protocol = PortConfig::TCP;
  std::uint16_t number = 0;
  std::string address = {};  // of the node, in its shortest form; empty: all, of both families
  auto operator<=>(const PortKey&) const = default;
};

inline constexpr char kAllIpv4[] = "0.0.0.0";
inline constexpr char kAllIpv6[] = "::";

PortKey published_key(const PortConfig& port);
bool has_ipv4(const PortKey& port);
bool has_ipv6(const PortKey& port);
bool is_on_one_address(const PortKey& port);
bool has_same_number(const PortKey& a, const PortKey& b);
// One of `ports` with the same number on an address that `key` includes; null: none.
const PortKey* met_by(const std::set<PortKey>& ports, const PortKey& key);

std::string protocol_name(PortConfig::Protocol protocol);  // "tcp", as nftables and Docker write it
int protocol_number(PortConfig::Protocol protocol);        // IANA's; nftables is asked to print numbers, not names
std::string with_port(const std::string& address, std::uint16_t number);  // "127.0.0.1:8080", "[::1]:8080"
std::string text(const PortKey& port);                                    // "8080/tcp", "127.0.0.1:8080/tcp"

}  // namespace skein::mesh
