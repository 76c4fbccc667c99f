// Host addresses: what the interfaces of this machine have, and which of them a user means. IPv4 is looked up; an IPv6
// address is taken as typed.
//
// Threads: any. Errors: Errc::invalid with Docker's texts. Source: moby daemon/cluster/listen_addr.go.
#pragma once
#include <optional>
#include <string>

#include "events/base/result.h"

namespace skein {

// "10.0.0.1:2377", "eth0", ":2377", "[fd00::1]:2377"; what is not typed is empty.
struct HostPort {
  std::string host, port;
};
HostPort split_host_port(const std::string& typed);
std::string join_host_port(const std::string& host, const std::string& port);

// Where others reach this machine, when nobody says it: its only global address. Refused when it has several or none.
Result<std::string> choose_address();

// An address, or the name of an interface that has one. The purpose names itself in the refusal.
enum class AddressFor : unsigned char { listening, advertising, data_path };
Result<std::string> resolve_address(const std::string& host, AddressFor purpose);

// Empty: no interface of this machine has that address.
std::string interface_of(const std::string& address);

// Whether it is the interface's first address. Unlike interface_of(), this does not list all interfaces.
bool is_first_address(const std::string& address, const std::string& interface);

// The only address of the interface, apart from link-local ones and, if there is another, virtual ones (/32).
std::optional<std::string> lasting_address(const std::string& interface);

}  // namespace skein
