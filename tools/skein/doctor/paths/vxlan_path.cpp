#include "tools/skein/doctor/paths/vxlan_path.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdlib>
#include <thread>

#include "events/base/unique_fd.h"

namespace skein::cli {
namespace {

constexpr const char* kOwnAddress = "192.0.0.8";
constexpr int kAnswerWithinMs = 2500;
constexpr int kTries = 2;  // a rule that lets the task answer may be a moment late

sockaddr_in address_of(const std::string& ip, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  ::inet_pton(AF_INET, ip.c_str(), &address.sin_addr);
  return address;
}

// A refusal comes from the task as well.
bool is_answered(const VxlanTarget& target) {
  const UniqueFd socket{::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const sockaddr_in from = address_of(kOwnAddress, 0);
  const sockaddr_in to = address_of(target.address, target.port);
  const linger reset{1, 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&from), sizeof from) != 0) return true;  // not tried
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 && errno != EINPROGRESS)
    return errno == ECONNREFUSED;
  pollfd entry{socket.get(), POLLOUT, 0};
  return ::poll(&entry, 1, kAnswerWithinMs) > 0;
}

bool run_ip(const char* command) { return std::system(command) == 0; }  // NOLINT(cert-env33-c): fixed commands

// In a thread of its own, which stays in that namespace. What it starts is there, too.
void try_from(const std::string& netns, const VxlanTarget& target, bool& lost) {
  const UniqueFd space{::open(netns.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!space || ::setns(space.get(), CLONE_NEWNET) != 0) return;
  if (!run_ip("ip addr replace 192.0.0.8/32 dev lo")) return;
  lost = true;
  for (int i = 0; i < kTries && lost; ++i) lost = !is_answered(target);
  run_ip("ip addr del 192.0.0.8/32 dev lo");
}

}  // namespace

bool loses_vxlan(const std::string& namespaces, const VxlanTarget& target) {
  bool lost = false;
  std::thread{[&] { try_from(namespaces + "/net-" + target.network, target, lost); }}.join();
  return lost;
}

}  // namespace skein::cli
