#include "runtime/wire/enroll/path_trouble.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace skein {
namespace {

using PathAnswer = ManagerPath::Answer;
using std::chrono::nanoseconds;
using std::chrono::seconds;

constexpr seconds kClocksApartNoted{1};
constexpr const char* kShowAddress = "\"docker swarm join-token worker\" on a manager shows the right address";

std::string allow_port(const ManagerPath& path) {
  return fmt::format("on that machine: iptables -I INPUT -p tcp --dport {} -j ACCEPT  # or the same in your firewall",
                     path.port);
}

PathTrouble silent(const ManagerPath& path) {
  if (path.packets.state != PacketPath::State::unknown)
    return {fmt::format("a firewall drops packets to port {}/tcp of {}", path.port, path.address), allow_port(path)};
  return {fmt::format("{} does not answer: the machine is down, or a firewall drops packets to it", path.address),
          allow_port(path)};
}

PathTrouble stalled(const ManagerPath& path) {
  const PacketPath& packets = path.packets;
  if (packets.state == PacketPath::State::unknown || packets.state == PacketPath::State::passes)
    return {fmt::format("{} accepts connections on port {}, but does not answer", path.address, path.port),
            "on that machine: journalctl -u skeind"};
  const int mtu = packets.mtu == 0 ? 576 : packets.mtu;
  return {fmt::format("packets of more than {} bytes are lost on the way to {}", mtu, path.address),
          fmt::format("on this machine: ip link set dev {} mtu {}", packets.interface, mtu)};
}

std::string text_of(nanoseconds time) {
  const double in_s = std::abs(std::chrono::duration<double>(time).count());
  if (in_s < 120) return fmt::format("{:.0f} s", in_s);
  if (in_s < 7200) return fmt::format("{:.0f} minutes", in_s / 60);
  return in_s < 172800 ? fmt::format("{:.0f} hours", in_s / 3600) : fmt::format("{:.0f} days", in_s / 86400);
}

std::optional<PathTrouble> clocks(const ManagerPath& path) {
  const nanoseconds ahead = path.clock_ahead.value_or(nanoseconds{});
  if (ahead < kClocksApartNoted && -ahead < kClocksApartNoted) return std::nullopt;
  return PathTrouble{fmt::format("the clock of {} is {} {} this machine's", path.address, text_of(ahead),
                                 ahead > nanoseconds{} ? "ahead of" : "behind"),
                     "on both machines: timedatectl set-ntp true", ahead > kClocksApartMax || -ahead > kClocksApartMax};
}

PathTrouble no_answer(const ManagerPath& path) {
  switch (path.answer) {
    case PathAnswer::unknown_name:
      return {fmt::format("the name \"{}\" does not resolve ({})", path.host, path.detail),
              fmt::format("use the manager's address, or add the name here: echo ADDRESS {} >>/etc/hosts", path.host)};
    case PathAnswer::unreachable:
      return {fmt::format("{} is unreachable ({}): the machine is down, a firewall rejects packets, or a route is "
                          "missing",
                          path.address, path.detail),
              "see which way packets take: ip route get " + path.address};
    case PathAnswer::refused:
      return {fmt::format("nothing listens on port {} of {}: no manager runs there", path.port, path.address),
              kShowAddress};
    case PathAnswer::stalled:
      return stalled(path);
    case PathAnswer::docker_swarm:
      return {fmt::format("{} is a manager of a Docker Swarm, which Skein cannot join", path.address),
              "take over its services instead: skein migrate --from unix:///var/run/docker.sock"};
    case PathAnswer::other:
      return {fmt::format("what listens on port {} of {} is not a manager of Skein", path.port, path.address),
              kShowAddress};
    case PathAnswer::manager:
    case PathAnswer::silent:
      break;
  }
  return silent(path);
}

}  // namespace

std::vector<PathTrouble> troubles_of(const ManagerPath& path) {
  if (path.answer != PathAnswer::manager) return {no_answer(path)};
  const std::optional<PathTrouble> apart = clocks(path);
  return apart ? std::vector<PathTrouble>{*apart} : std::vector<PathTrouble>{};
}

std::optional<std::string> why_unreachable(const std::string& addr, const ManagerPath& path) {
  const std::vector<PathTrouble> troubles = troubles_of(path);
  const auto fault =
      std::find_if(troubles.begin(), troubles.end(), [](const PathTrouble& one) { return one.is_fault; });
  if (fault == troubles.end()) return std::nullopt;
  return fmt::format("cannot reach a manager at {}: {}\n-> {}", addr, fault->what, fault->mend);
}

}  // namespace skein
