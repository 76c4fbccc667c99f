#include "runtime/http/peer.h"

#include <fmt/format.h>
#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>

#include <array>
#include <charconv>
#include <fstream>
#include <iterator>
#include <optional>
#include <string_view>

namespace skein {
namespace {

constexpr uid_t kNoLogin = static_cast<uid_t>(-1);  // what the kernel says of daemons and their children

std::string name_of_user(uid_t uid) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> room;
  ::getpwuid_r(uid, &entry, room.data(), room.size(), &found);
  return found ? fmt::format("{} (uid {})", found->pw_name, uid) : fmt::format("uid {}", uid);
}

std::optional<uid_t> read_uid(std::string_view text) {
  uid_t uid = kNoLogin;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), uid);
  if (error != std::errc{} || end == text.data() || uid == kNoLogin) return std::nullopt;
  return uid;
}

// Who has logged in before the process became `uid`.
std::optional<uid_t> login_of(const ucred& process) {
  const std::string folder = fmt::format("/proc/{}/", process.pid);
  std::string login;
  if (std::ifstream{folder + "loginuid"} >> login)
    if (const auto uid = read_uid(login)) return uid;
  if (process.uid != 0) return std::nullopt;  // only root's word counts
  std::ifstream file{folder + "environ", std::ios::binary};
  const std::string variables = std::string(1, '\0') + std::string{std::istreambuf_iterator<char>{file}, {}};
  constexpr std::string_view kSudo{"\0SUDO_UID=", 10};
  const std::size_t at = variables.find(kSudo);
  return at == std::string::npos ? std::nullopt : read_uid(std::string_view{variables}.substr(at + kSudo.size()));
}

}  // namespace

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
