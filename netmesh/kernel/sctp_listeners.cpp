#include "netmesh/kernel/sctp_listeners.h"

#include <arpa/inet.h>

#include <sstream>

#include "events/base/files.h"
#include "netmesh/plan/address_bytes.h"

namespace skein::mesh {
namespace {

constexpr int kListening = 10;  // has the value of TCP_LISTEN for SCTP, too

// The kernel writes IPv6 addresses with all digits. "::" counts as both families: the file does not show IPV6_V6ONLY.
std::string short_form(const std::string& address) {
  in6_addr bytes{};
  char text[INET6_ADDRSTRLEN];
  if (!is_v6(address) || ::inet_pton(AF_INET6, address.c_str(), &bytes) != 1) return address;
  ::inet_ntop(AF_INET6, &bytes, text, sizeof text);
  return std::string{text} == kAllIpv6 ? std::string{} : text;
}

// Columns: ENDPT SOCK STY SST HBKT LPORT UID INODE LADDRS
void add_endpoint(const std::string& line, std::set<PortKey>& into) {
  std::istringstream words{line};
  std::string skipped, address;
  int state = 0;
  std::uint16_t port = 0;
  words >> skipped >> skipped >> skipped >> state >> skipped >> port >> skipped >> skipped;
  if (!words || state != kListening) return;
  while (words >> address) into.insert({PortConfig::SCTP, port, short_form(address)});
}

}  // namespace

std::set<PortKey> sctp_listeners_in(const std::string& table) {
  std::set<PortKey> held;
  std::istringstream lines{table};
  for (std::string line; std::getline(lines, line);) add_endpoint(line, held);
  return held;
}

std::set<PortKey> sctp_listeners() { return sctp_listeners_in(read_text("/proc/thread-self/net/sctp/eps")); }

}  // namespace skein::mesh
