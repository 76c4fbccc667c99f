#include "tools/skein/doctor/paths/forward_probe.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <list>
#include <optional>
#include <thread>
#include <tuple>
#include <vector>

#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein::cli {
namespace {

constexpr std::uint32_t kProbeSubnets = 0xC613FFF8;  // 198.19.255.248, of the range for benchmarks (RFC 2544)
constexpr std::uint16_t kProbePort = 80;
constexpr int kProbeRounds = 12;
constexpr std::chrono::milliseconds kProbeRound{250};
constexpr const char* kRemoveProbeTable = "nft delete table ip skein_doctor";

// The commands consist of fixed words and numbers.
bool run_quietly(const std::string& command) {
  return std::system(("{ " + command + "; } >/dev/null 2>&1").c_str()) == 0;  // NOLINT(cert-env33-c)
}

std::string dotted(std::uint32_t address) {
  return fmt::format("{}.{}.{}.{}", address >> 24U, address >> 16U & 255U, address >> 8U & 255U, address & 255U);
}

sockaddr_in endpoint(std::uint32_t address, std::uint16_t port) { return {AF_INET, htons(port), {htonl(address)}, {}}; }

// Where a namespace is connected. Addresses are in host order.
struct ProbeLocation {
  std::string bridge;  // empty: the node's end of the link has the gateway's address
  std::uint32_t address = 0, gateway = 0;
  int prefix = 30, mtu = 1500;
};

// Containers get the lowest free address, so the highest ones stay free. `memory`: the daemon's network.json.
std::optional<ProbeLocation> place_on(const std::string& bridge, const std::string& memory) {
  const UniqueFd socket{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  std::array<ifreq, 3> asked{};
  for (ifreq& each : asked) bridge.copy(each.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(socket.get(), SIOCGIFADDR, &asked[0]) != 0 || ::ioctl(socket.get(), SIOCGIFNETMASK, &asked[1]) != 0 ||
      ::ioctl(socket.get(), SIOCGIFMTU, &asked[2]) != 0)
    return std::nullopt;
  const auto number = [](const ifreq& one) {
    return ntohl(reinterpret_cast<const sockaddr_in*>(&one.ifr_addr)->sin_addr.s_addr);
  };
  const std::uint32_t gateway = number(asked[0]), mask = number(asked[1]);
  for (std::uint32_t address = (gateway | ~mask) - 1; address > (gateway & mask); --address)
    if (address != gateway && memory.find('"' + dotted(address) + '"') == std::string::npos)
      return ProbeLocation{bridge, address, gateway, __builtin_popcount(mask), asked[2].ifr_mtu};
  return std::nullopt;
}

// A network namespace with a listening socket and a link to this machine.
class ProbeHost {
 public:
  ProbeHost(std::string link, const ProbeLocation& place) : link_{std::move(link)}, place_{place} {
    std::thread{[this] { make(); }}.join();
    const std::string end = place.bridge.empty() ? fmt::format("ip addr add {}/30 dev {}", dotted(place.gateway), link_)
                                                 : fmt::format("ip link set {} master {}", link_, place.bridge);
    if (listener_ && !run_quietly(fmt::format("{} && ip link set {} up", end, link_))) listener_.reset();
  }
  ~ProbeHost() { run_quietly("ip link del " + link_); }
  ProbeHost(const ProbeHost&) = delete;
  ProbeHost& operator=(const ProbeHost&) = delete;

  bool is_ready() const { return static_cast<bool>(listener_); }
  const ProbeLocation& place() const { return place_; }

  // The socket is still connecting.
  UniqueFd connect(const sockaddr_in& to) const {
    UniqueFd socket;
    std::thread{[&] {
      if (::setns(space_.get(), CLONE_NEWNET) != 0) return;
      socket.reset(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      std::ignore = ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to);
    }}.join();
    return socket;
  }

 private:
  // On a thread of its own, which stays in the new namespace.
  void make() {
    if (::unshare(CLONE_NEWNET) != 0) return;
    space_.reset(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
    if (!run_quietly(fmt::format("ip link add eth0 mtu {0} type veth peer name {1} mtu {0} netns {2} && "
                                 "ip link set eth0 address 02:44:{6:02x}:{7:02x}:{8:02x}:{9:02x} up && "
                                 "ip addr add {3}/{4} dev eth0 && ip route add default via {5}",
                                 place_.mtu, link_, ::getpid(), dotted(place_.address), place_.prefix,
                                 dotted(place_.gateway), place_.address >> 24U, place_.address >> 16U & 255U,
                                 place_.address >> 8U & 255U, place_.address & 255U)))
      return;
    UniqueFd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const sockaddr_in any = endpoint(INADDR_ANY, kProbePort);
    if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&any), sizeof any) == 0 &&
        ::listen(socket.get(), 64) == 0)
      listener_ = std::move(socket);
  }

  const std::string link_;
  const ProbeLocation place_;
  UniqueFd space_, listener_;
};

struct ProbeTrial {
  const ProbeHost* from = nullptr;
  sockaddr_in to{};
  bool* passes = nullptr;
  std::vector<UniqueFd> attempts = {};
};

bool is_connected(const UniqueFd& socket) {
  sockaddr_in peer{};
  socklen_t size = sizeof peer;
  return ::getpeername(socket.get(), reinterpret_cast<sockaddr*>(&peer), &size) == 0;
}

// A new link passes packets only after a moment, so each round adds an attempt.
void run_trials(std::list<ProbeTrial> trials, int rounds) {
  constexpr int kChecksInRound = 25;
  for (int check = 0; check < rounds * kChecksInRound && !trials.empty(); ++check) {
    if (check % kChecksInRound == 0)
      for (ProbeTrial& trial : trials) trial.attempts.push_back(trial.from->connect(trial.to));
    std::this_thread::sleep_for(kProbeRound / kChecksInRound);
    trials.remove_if([](const ProbeTrial& trial) { return std::ranges::any_of(trial.attempts, is_connected); });
  }
  for (const ProbeTrial& trial : trials) *trial.passes = false;
}

Forwarding try_between(const std::vector<ProbeLocation>& places) {
  const ProbeHost outside{"doctor-a", {"", kProbeSubnets + 2, kProbeSubnets + 1}};
  const ProbeHost beyond{"doctor-b", {"", kProbeSubnets + 6, kProbeSubnets + 5}};
  std::list<ProbeHost> containers;
  std::list<ProbeTrial> trials;
  Forwarding seen;
  std::string rules =
      "add table ip skein_doctor; add chain ip skein_doctor published { type nat hook prerouting priority -101; }";
  for (const ProbeLocation& place : places) {
    const ProbeHost& container = containers.emplace_back(fmt::format("doctor-{}", containers.size()), place);
    const auto port = static_cast<std::uint16_t>(kProbePort + containers.size());
    rules += fmt::format("; add rule ip skein_doctor published iifname doctor-a tcp dport {} dnat to {}:{}", port,
                         dotted(place.address), kProbePort);
    trials.push_back({&container, endpoint(outside.place().address, kProbePort), &seen.leads_out});
    trials.push_back({&outside, endpoint(outside.place().gateway, port), &seen.leads_in});
  }
  seen.was_tried = outside.is_ready() && beyond.is_ready() && std::ranges::all_of(containers, &ProbeHost::is_ready) &&
                   run_quietly("nft '" + rules + "'");
  if (!seen.was_tried) return seen;
  run_trials(std::move(trials), kProbeRounds);
  run_quietly(kRemoveProbeTable);
  seen.leads_across = true;
  std::list<ProbeTrial> across;
  across.push_back({&outside, endpoint(beyond.place().address, kProbePort), &seen.leads_across});
  run_trials(std::move(across), 1);
  return seen;
}

}  // namespace

Forwarding try_forwarding(const std::string& data_root) {
  const UniqueFd lock{::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)};  // two probes would have the same addresses
  ::flock(lock.get(), LOCK_EX);
  const std::string memory = read_text(data_root + "/network.json");
  const auto of_tasks = place_on("skgwbridge", memory);
  if (!of_tasks) return {};
  std::vector<ProbeLocation> places{*of_tasks};
  auto of_containers = place_on("skdocker0", memory);
  if (!of_containers) of_containers = place_on("docker0", memory);
  if (of_containers) places.push_back(*of_containers);
  run_quietly(kRemoveProbeTable);  // of a probe that was interrupted
  Forwarding seen = try_between(places);
  seen.is_on = !read_text("/proc/sys/net/ipv4/ip_forward").starts_with('0');
  return seen;
}

}  // namespace skein::cli
