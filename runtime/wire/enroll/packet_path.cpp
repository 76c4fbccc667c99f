#include "runtime/wire/enroll/packet_path.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <memory>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::uint16_t kClosedPort = 9;  // "discard", which nothing serves
constexpr int kHeaderBytes = 28;          // of IPv4 and UDP
constexpr int kFullPacket = 1500;
constexpr int kSmallPacket = kHeaderBytes + 1;
// Of links with a tunnel (PPPoE, GRE, VXLAN, WireGuard and others), and what IPv6 and IPv4 demand.
constexpr int kSmallerPackets[] = {1492, 1476, 1450, 1420, 1400, 1350, 1280, 1000, 576};
constexpr milliseconds kMostPatience{500};
constexpr milliseconds kLeastPatience{100};
constexpr milliseconds kNextRefusal{1100};  // Linux sends six such answers at once, and then one a second

enum class Sent : unsigned char { arrived, too_large, silent };

class PathSocket {
 public:
  explicit PathSocket(const std::string& address) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(kClosedPort);
    const int whole = IP_PMTUDISC_DO;  // in one piece, or not at all
    ready_ = ::inet_pton(AF_INET, address.c_str(), &to.sin_addr) == 1 &&
             ::setsockopt(socket_.get(), IPPROTO_IP, IP_MTU_DISCOVER, &whole, sizeof whole) == 0 &&
             ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
  }

  bool ready() const { return ready_; }
  void wait_at_most(milliseconds patience) { patience_ = patience; }

  Sent send(int packet) {
    take_error();  // of a packet before
    const std::string payload(static_cast<std::size_t>(packet - kHeaderBytes), '\0');
    if (::send(socket_.get(), payload.data(), payload.size(), 0) < 0) return meaning_of(errno);
    pollfd entry{socket_.get(), POLLIN, 0};
    if (::poll(&entry, 1, static_cast<int>(patience_.count())) <= 0) return Sent::silent;
    return meaning_of(take_error());
  }

  // What the kernel has learned of the way.
  int mtu() const {
    int mtu = 0;
    socklen_t size = sizeof mtu;
    return ::getsockopt(socket_.get(), IPPROTO_IP, IP_MTU, &mtu, &size) == 0 ? mtu : 0;
  }

  std::string interface() const {
    sockaddr_in own{};
    socklen_t size = sizeof own;
    ifaddrs* list = nullptr;
    if (::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&own), &size) != 0 || ::getifaddrs(&list) != 0)
      return {};
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner{list, &freeifaddrs};
    for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next)
      if (at->ifa_addr != nullptr && at->ifa_addr->sa_family == AF_INET &&
          reinterpret_cast<const sockaddr_in*>(at->ifa_addr)->sin_addr.s_addr == own.sin_addr.s_addr)
        return at->ifa_name;
    return {};
  }

 private:
  static Sent meaning_of(int error) {
    return error == ECONNREFUSED ? Sent::arrived : error == EMSGSIZE ? Sent::too_large : Sent::silent;
  }
  int take_error() const {
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
  }

  const UniqueFd socket_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  milliseconds patience_ = kMostPatience;
  bool ready_ = false;
};

int largest_that_passes(PathSocket& socket) {
  for (const int packet : kSmallerPackets)
    if (socket.send(packet) == Sent::arrived) return packet;
  return 0;
}

}  // namespace

PacketPath try_packets(const std::string& address) {
  PacketPath path;
  PathSocket socket{address};
  if (!socket.ready()) return path;
  path.interface = socket.interface();
  const auto began = steady_clock::now();
  if (socket.send(kSmallPacket) != Sent::arrived) return path;
  const auto round_trip = std::chrono::duration_cast<milliseconds>(steady_clock::now() - began);
  socket.wait_at_most(kMostPatience + kNextRefusal);
  Sent full = socket.send(kFullPacket);
  socket.wait_at_most(kMostPatience);
  if (full == Sent::silent) full = socket.send(kFullPacket);  // it may have arrived, and the answer was one too many
  path.state = full == Sent::arrived     ? PacketPath::State::passes
               : full == Sent::too_large ? PacketPath::State::too_narrow
                                         : PacketPath::State::lost;
  if (full == Sent::too_large) path.mtu = socket.mtu();
  if (full != Sent::silent) return path;
  socket.wait_at_most(std::max(kLeastPatience, 4 * round_trip));
  path.mtu = largest_that_passes(socket);
  return path;
}

}  // namespace skein
