// What a task may not do to others: end the name server, use it up, or put frames on a network that it is not on.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "netmesh/dns/dns_forwarder.h"
#include "netmesh/dns/dns_message.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/name_server.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

using testing::ElementsAre;

// A question with the id 4711, as the wire has it.
std::string question(const std::string& name, char type) {
  std::string out{"\x12\x67\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00", 12};
  for (std::size_t at = 0; at <= name.size();) {
    const std::size_t end = std::min(name.find('.', at), name.size());
    out += static_cast<char>(end - at);
    out += name.substr(at, end - at);
    at = end + 1;
  }
  return out + std::string{"\x00\x00", 2} + type + std::string{"\x00\x01", 2};
}

int outcome_in(const std::string& answer) { return answer.size() < 12 ? -1 : answer[3] & 15; }

constexpr char kPointer = 12;
constexpr int kNoSuchName = 3;

TEST(DnsAnswer, NamesThatCannotStandInTheDnsAreNoNames) {
  const std::string query = question("2.1.0.10.in-addr.arpa", kPointer);
  const std::string label(63, 'a');
  EXPECT_EQ(outcome_in(dns_answer(query, DnsOutcome::answered, {}, label + ".blue", 0)), 0);
  const std::string long_one = label + "." + label + "." + label + "." + label + "." + label;
  for (const std::string& name : {label + "a.blue", std::string{"a..b.blue"}, std::string{"..blue"}, long_one})
    EXPECT_EQ(outcome_in(dns_answer(query, DnsOutcome::answered, {}, name, 0)), kNoSuchName) << name;
}

// RFC 1035: a header of 12 bytes, the question, and 16 bytes for each address whose name is compressed.
TEST(DnsAnswer, HasAsManyAddressesAsFitAndIsMarkedIfSomeAreMissing) {
  constexpr char kAddress = 1, kTruncated = 2;
  const auto number = [](char byte) { return std::size_t{static_cast<unsigned char>(byte)}; };
  for (const std::string& name : {std::string{"tasks.api"}, "tasks." + std::string(63, 'a') + ".blue"})
    for (const std::size_t room : {512U, 1232U, 0U})
      for (const std::size_t tasks : {1U, 30U, 31U, 50U, 500U, 5000U}) {
        std::vector<std::string> addresses(tasks);
        for (std::size_t n = 0; n < tasks; ++n) addresses[n] = fmt::format("10.0.{}.{}", n / 256, n % 256);
        const std::string query = question(name, kAddress);
        const std::string answer = dns_answer(query, DnsOutcome::answered, addresses, {}, room);
        const std::size_t fit = std::min(tasks, ((room == 0 ? 65535 : room) - query.size()) / 16);
        SCOPED_TRACE(fmt::format("{} tasks, room {}", tasks, room));
        ASSERT_EQ(answer.size(), query.size() + 16 * fit);
        EXPECT_EQ(number(answer[6]) * 256 + number(answer[7]), fit);
        EXPECT_EQ((answer[2] & kTruncated) != 0, fit < tasks);
      }
}

class TaskLimitsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  }
  // Two nodes. "blue" has t11 on node 1 and t12 on node 2; t21 on node 1 is on "red" only.
  static void in_swarm(const std::function<void(Lab&, SwarmLab&)>& body) {
    in_lab([&](Lab& lab) {
      SwarmLab swarm{lab, 2, "nftables"};
      swarm.add_network(0, "ingress");
      swarm.add_network(1, "blue");
      swarm.add_network(2, "red");
      swarm.add_service("web", {1});
      swarm.add_service("stranger", {2});
      for (const int node : {1, 2}) swarm.add_task(node, 10 + node, "web");
      swarm.add_task(1, 21, "stranger");
      body(lab, swarm);
    });
  }
};

TEST_F(TaskLimitsTest, TheNameServerOutlivesContainersWithNamesThatAreNone) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.task(11).set_name(std::string(64, 'x'));
    swarm.task(12).set_name("a..b");
    swarm.apply();
    for (const char* pointer : {"11.1.0.10.in-addr.arpa", "12.1.0.10.in-addr.arpa"})
      EXPECT_THAT(look_up(lab, swarm.netns(11), pointer, false, true), ElementsAre("NXDOMAIN"));
    EXPECT_THAT(look_up(lab, swarm.netns(11), "web"), ElementsAre("10.0.1.201"));
  });
}

sockaddr_in at(const std::string& address, std::uint16_t port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_port = htons(port);
  CHECK(::inet_pton(AF_INET, address.c_str(), &out.sin_addr) == 1);
  return out;
}

// A datagram socket in that namespace, connected or bound; closes itself.
class Datagrams {
 public:
  Datagrams(Lab& lab, const std::string& netns, const sockaddr_in& address, bool binds) {
    lab.in(netns, [&] { socket_ = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0); });
    const auto* where = reinterpret_cast<const sockaddr*>(&address);
    CHECK((binds ? ::bind(socket_, where, sizeof address) : ::connect(socket_, where, sizeof address)) == 0);
  }
  ~Datagrams() { ::close(socket_); }
  Datagrams(const Datagrams&) = delete;
  Datagrams& operator=(const Datagrams&) = delete;

  void send(const std::string& bytes) const { ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }
  // The next one; "" if there is none in a second.
  std::string next() const {
    const timeval patience{1, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    std::array<char, 512> buffer{};
    const ssize_t size = ::recv(socket_, buffer.data(), buffer.size(), 0);
    return size <= 0 ? "" : std::string{buffer.data(), static_cast<std::size_t>(size)};
  }

 private:
  int socket_ = -1;
};

TEST_F(TaskLimitsTest, ATaskThatAsksForeverLeavesTheOutsideToTheOthers) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.ask_at(11, swarm.node_address(2));
    swarm.apply();
    const Datagrams silent{lab, swarm.node_netns(2), at(swarm.node_address(2), 53), true};
    const NameServer outside{lab, "", kClientAddress, "192.0.2.1"};
    std::ofstream{lab.root() + "/resolv.conf"} << "nameserver " << kClientAddress << "\n";
    const Datagrams greedy{lab, swarm.netns(11), at(kDnsAddress, 53), false};
    for (std::size_t i = 0; i < kMostForwards + 100; ++i) {
      greedy.send(question(fmt::format("n{}.example.org", i), 1));
      if (i % 50 == 0) look_up(lab, swarm.netns(11), "web");  // all before it have been taken in
    }
    EXPECT_THAT(look_up(lab, swarm.netns(21), "example.org"), ElementsAre("192.0.2.1"));
  });
}

std::string big_endian(std::uint32_t value, int bytes) {
  std::string out;
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) out += static_cast<char>(value >> shift);
  return out;
}

std::uint16_t checksum(const std::string& header) {
  std::uint32_t sum = 0;
  for (std::size_t i = 0; i < header.size(); i += 2)
    sum += static_cast<unsigned char>(header[i]) << 8U | static_cast<unsigned char>(header[i + 1]);
  while (sum >> 16U != 0) sum = (sum & 0xffffU) + (sum >> 16U);
  return static_cast<std::uint16_t>(~sum);
}

std::string mac_bytes(Ipv4 address) { return std::string{"\x02\x42", 2} + big_endian(address.value, 4); }

// A datagram from a task's neighbour, as a VXLAN packet of that network carries it.
std::string in_vxlan(std::uint32_t vni, Ipv4 to, std::uint16_t port, const std::string& text) {
  const Ipv4 from{to.value + 100};
  const auto size = static_cast<std::uint32_t>(text.size());
  std::string ip = std::string{"\x45\x00", 2} + big_endian(28 + size, 2) + big_endian(0, 4) + "\x40\x11" +
                   big_endian(0, 2) + big_endian(from.value, 4) + big_endian(to.value, 4);
  ip.replace(10, 2, big_endian(checksum(ip), 2));
  const std::string udp = big_endian(4000, 2) + big_endian(port, 2) + big_endian(8 + size, 2) + big_endian(0, 2);
  return std::string{"\x08\x00\x00\x00", 4} + big_endian(vni << 8U, 4) + mac_bytes(to) + mac_bytes(from) +
         std::string{"\x08\x00", 2} + ip + udp + text;
}

TEST_F(TaskLimitsTest, OnlyTasksOnANetworkReachIt) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.apply();
    constexpr std::uint16_t kDataPath = 4789;
    constexpr std::uint32_t kBlue = 4097;
    for (const int node : {1, 2}) {  // the stranger's own, and another one under its node's address
      const std::string victim = swarm.address(10 + node, 1);
      const Datagrams arriving{lab, swarm.netns(10 + node), at(victim, 5000), true};
      const auto say = [&](const std::string& netns, const std::string& text) {
        const Datagrams way{lab, netns, at(swarm.node_address(node), kDataPath), false};
        way.send(in_vxlan(kBlue, *Ipv4::parse(victim), 5000, text));
      };
      say(swarm.netns(21), "from a stranger");
      say(swarm.node_netns(3 - node), "from a node");
      EXPECT_EQ(arriving.next(), "from a node");
    }
  });
}

}  // namespace
}  // namespace skein::mesh
