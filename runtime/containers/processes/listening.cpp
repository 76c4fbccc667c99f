#include "runtime/containers/processes/listening.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <optional>
#include <string_view>

#include "events/base/unique_fd.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

// Parses lines of /proc/net/tcp (proc(5)): "  0: 00000000:0050 00000000:0000 0A ...", all numbers in hexadecimal.
bool is_listening_on(const std::string& line, const std::set<std::uint32_t>& ports) {
  constexpr std::string_view kListen = "0A";
  const std::size_t number = line.find(": ");
  const std::size_t colon = number == std::string::npos ? number : line.find(':', number + 1);
  const std::size_t remote = colon == std::string::npos ? colon : line.find(' ', colon);
  const std::size_t state = remote == std::string::npos ? remote : line.find(' ', remote + 1);
  if (state == std::string::npos || line.compare(state + 1, kListen.size(), kListen) != 0) return false;
  return ports.contains(static_cast<std::uint32_t>(std::strtoul(line.c_str() + colon + 1, nullptr, 16)));
}

// Lists only listening sockets. /proc lists connections, too, for which it walks a table of the whole machine.
UniqueFd open_socket_diagnostics(pid_t process) {
  const UniqueFd netns{::open(fmt::format("/proc/{}/ns/net", process).c_str(), O_RDONLY | O_CLOEXEC)};
  return on_scratch_thread([&netns] {
    const bool is_inside = netns && ::setns(netns.get(), CLONE_NEWNET) == 0;
    return UniqueFd{is_inside ? ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG) : -1};
  });
}

// sock_diag(7). nullopt: the kernel does not answer it.
std::optional<bool> has_listener(int diagnostics, unsigned char family, const std::set<std::uint32_t>& ports) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } question{};
  question.head = {sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0};
  question.body.sdiag_family = family;
  question.body.sdiag_protocol = IPPROTO_TCP;
  question.body.idiag_states = 1U << TCP_LISTEN;
  if (::send(diagnostics, &question, sizeof question, 0) < 0) return std::nullopt;
  std::array<char, 8192> answer{};
  for (ssize_t size = 0; (size = ::recv(diagnostics, answer.data(), answer.size(), MSG_DONTWAIT)) > 0;) {
    nlmsghdr head{};
    for (std::string_view rest{answer.data(), static_cast<std::size_t>(size)}; rest.size() >= sizeof head;
         rest.remove_prefix(std::min<std::size_t>(rest.size(), NLMSG_ALIGN(head.nlmsg_len)))) {
      std::memcpy(&head, rest.data(), sizeof head);
      int error = 0;  // a dump ends with its error number
      if (head.nlmsg_type == NLMSG_DONE && rest.size() >= sizeof head + sizeof error) {
        std::memcpy(&error, rest.substr(sizeof head).data(), sizeof error);
        return error == 0 ? std::optional{false} : std::nullopt;
      }
      inet_diag_msg socket{};
      if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || rest.size() < sizeof head + sizeof socket) return std::nullopt;
      std::memcpy(&socket, rest.substr(sizeof head).data(), sizeof socket);
      if (ports.contains(ntohs(socket.id.idiag_sport))) return true;
    }
  }
  return std::nullopt;
}

}  // namespace

std::set<std::uint32_t> ports_of(const AssignedTask& task, const std::vector<std::string>& exposed) {
  constexpr std::string_view kTcp = "/tcp";
  std::set<std::uint32_t> ports;
  for (const PortConfig& port : task.endpoint().ports())
    if (port.protocol() == PortConfig::TCP) ports.insert(port.target_port());
  if (task.networks().empty()) return ports;
  for (const std::string& port : exposed)
    if (port.ends_with(kTcp)) ports.insert(static_cast<std::uint32_t>(std::strtoul(port.c_str(), nullptr, 10)));
  return ports;
}

std::set<std::uint32_t> route_ports_of(const AssignedTask& task) {
  ServiceSpec spec;
  *spec.mutable_labels() = task.service_labels();
  std::set<std::uint32_t> ports;
  for (const RouteSpec& route : route::routes_of(spec))
    if (route.redirect().empty()) ports.insert(route.port());
  return ports;
}

bool listens_on_any(pid_t process, const std::set<std::uint32_t>& ports) {
  const UniqueFd diagnostics = open_socket_diagnostics(process);
  for (const bool of_ipv6 : {false, true}) {
    const std::optional<bool> found = has_listener(diagnostics.get(), of_ipv6 ? AF_INET6 : AF_INET, ports);
    if (found.value_or(false)) return true;
    if (found) continue;
    std::ifstream sockets{fmt::format("/proc/{}/net/tcp{}", process, of_ipv6 ? "6" : "")};
    for (std::string line; std::getline(sockets, line);)
      if (is_listening_on(line, ports)) return true;
  }
  return false;
}

}  // namespace skein
