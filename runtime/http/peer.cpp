#include "runtime/http/peer.h"

#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <iterator>
#include <optional>
#include <string_view>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr uid_t kNoLogin = static_cast<uid_t>(-1);  // what the kernel says of daemons and their children

std::optional<uid_t> read_uid(std::string_view text) {
  const uid_t uid = leading_number<uid_t>(text, kNoLogin);
  return uid == kNoLogin ? std::nullopt : std::optional{uid};
}

// Who has logged in before the process became `uid`.
std::optional<uid_t> login_of(const ucred& process) {
  const std::string folder = fmt::format("/proc/{}/", process.pid);
  if (const auto uid = read_uid(read_text(folder + "loginuid"))) return uid;
  if (process.uid != 0) return std::nullopt;  // only root's word counts
  const std::string variables = '\0' + read_text(folder + "environ");
  constexpr std::string_view kSudo{"\0SUDO_UID=", 10};
  const std::size_t at = variables.find(kSudo);
  return at == std::string::npos ? std::nullopt : read_uid(std::string_view{variables}.substr(at + kSudo.size()));
}

// The port and the address of one end, in the form of inet_diag_sockid.
void copy_socket_end(const sockaddr_storage& end, std::uint16_t& port, void* address) {
  sockaddr_in four{};
  sockaddr_in6 six{};
  std::memcpy(&four, &end, sizeof four);
  std::memcpy(&six, &end, sizeof six);
  const bool is_six = end.ss_family == AF_INET6;
  port = is_six ? six.sin6_port : four.sin_port;
  if (is_six)
    std::memcpy(address, &six.sin6_addr, sizeof six.sin6_addr);
  else
    std::memcpy(address, &four.sin_addr, sizeof four.sin_addr);
}

}  // namespace

std::string name_of_user(std::uint32_t uid) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> room;
  ::getpwuid_r(uid, &entry, room.data(), room.size(), &found);
  return found ? fmt::format("{} (uid {})", found->pw_name, uid) : fmt::format("uid {}", uid);
}

std::optional<std::uint32_t> user_of_tcp_peer(int fd) {
  sockaddr_storage own{}, other{};
  socklen_t own_size = sizeof own, other_size = sizeof other;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &own_size) != 0 ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &other_size) != 0 || own.ss_family == AF_UNIX)
    return std::nullopt;
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } question{};
  question.head = {sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
  question.body.sdiag_family = static_cast<unsigned char>(own.ss_family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = question.body.id;
  copy_socket_end(other, id.idiag_sport, &id.idiag_src);
  copy_socket_end(own, id.idiag_dport, &id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } answer{};
  const UniqueFd kernel{::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  if (!kernel || ::send(kernel.get(), &question, sizeof question, 0) < 0 ||
      ::recv(kernel.get(), &answer, sizeof answer, MSG_DONTWAIT) != sizeof answer ||
      answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return std::nullopt;
  // A closed socket has no inode, and counts as root's. Without a connection, the kernel gives a listener on that port.
  if (answer.body.idiag_inode == 0 || answer.body.idiag_state == TCP_LISTEN) return std::nullopt;
  return answer.body.idiag_uid;
}

Peer peer_of(int fd) {
  sockaddr_storage name{};
  socklen_t name_size = sizeof name;
  const bool known = ::getsockname(fd, reinterpret_cast<sockaddr*>(&name), &name_size) == 0;
  ucred who{};
  socklen_t who_size = sizeof who;
  if (!known || name.ss_family != AF_UNIX || ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &who_size) != 0)
    return {"tcp client", false};
  const std::string runs_as = name_of_user(who.uid);
  const std::optional<uid_t> login = login_of(who);
  if (!login || *login == who.uid) return {runs_as, true};
  return {name_of_user(*login), true, false, runs_as};
}

std::string address_of_peer(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  std::array<char, NI_MAXHOST> text{};
  if (::getpeername(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0 || address.ss_family == AF_UNIX) return {};
  const int error = ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, text.data(), text.size(), nullptr,
                                  0, NI_NUMERICHOST);
  if (error != 0) return {};
  constexpr std::string_view kMapped = "::ffff:";  // an IPv4 client of an IPv6 socket
  const std::string_view name = text.data();
  return std::string{name.starts_with(kMapped) && name.find('.') != name.npos ? name.substr(kMapped.size()) : name};
}

}  // namespace skein
