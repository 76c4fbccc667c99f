#include <gtest/gtest.h>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/doctor/machine_reader.h"

namespace skein::cli {
namespace {

MachineFacts good_machine() {
  MachineFacts facts;
  facts.disk.flush_ms = 1;
  facts.inotify_instances = 8192;
  return facts;
}

TEST(Doctor, FindsNothingOnAGoodMachine) { EXPECT_TRUE(diagnose(good_machine()).empty()); }

TEST(Doctor, NamesTheCommandThatMendsAFault) {
  MachineFacts facts = good_machine();
  facts.taken_ports = {{"2377/tcp", "dockerd"}};
  const auto findings = diagnose(facts);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_TRUE(findings[0].is_fault);
  EXPECT_EQ(findings[0].what, "port 2377/tcp is in use by dockerd");
  EXPECT_EQ(findings[0].mend, "systemctl disable --now docker.socket docker");
}

TEST(Doctor, TellsANarrowPathFromOneThatNobodyAnswersOn) {
  MachineFacts facts = good_machine();
  using State = PacketPath::State;
  facts.paths = {{"a", "10.0.0.1", {State::passes, 0, ""}, false},
                 {"b", "10.0.0.2", {State::unknown, 0, ""}, false},
                 {"c", "10.0.0.3", {State::too_narrow, 1400, ""}, false}};
  const auto findings = diagnose(facts);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].what, "packets of 1500 bytes do not fit on the way to c (10.0.0.3)");
  EXPECT_TRUE(findings[0].mend.ends_with("network.mtu 1400")) << findings[0].mend;
}

TEST(Doctor, ReadsWhichFirewallsDropForwardedPackets) {
  const std::string chains = R"({"nftables": [{"metainfo": {"version": "1.0.6"}},
    {"chain": {"family": "ip", "table": "filter", "name": "FORWARD", "hook": "forward", "policy": "drop"}},
    {"chain": {"family": "ip", "table": "filter", "name": "INPUT", "hook": "input", "policy": "drop"}},
    {"chain": {"family": "inet", "table": "open", "name": "f", "hook": "forward", "policy": "accept"}},
    {"chain": {"family": "ip", "table": "skein", "name": "forward", "hook": "forward", "policy": "drop"}},
    {"chain": {"family": "ip", "table": "filter", "name": "DOCKER"}}]})";
  EXPECT_EQ(other_firewalls(chains).dropping_chains, std::vector<std::string>{"ip filter FORWARD"});
  EXPECT_EQ(other_firewalls(chains).other_chains, std::vector<std::string>{"inet open f"});
  EXPECT_TRUE(other_firewalls("").dropping_chains.empty());
}

TEST(Doctor, JudgesAFirewallByConnectionsNotByItsPolicy) {
  MachineFacts facts = good_machine();
  facts.forwarding.was_tried = true;
  facts.firewalls.dropping_chains = {"inet filter forward"};
  EXPECT_TRUE(diagnose(facts).empty());
  facts.firewalls = {};
  facts.firewalls.has_user_rules = true;
  facts.forwarding.leads_in = false;
  ASSERT_EQ(diagnose(facts).size(), 1U);
  EXPECT_FALSE(diagnose(facts)[0].is_fault) << "the administrator restricts published ports";
  facts.forwarding.leads_out = false;
  EXPECT_TRUE(diagnose(facts)[0].is_fault);
}

TEST(Doctor, TellsAFullDiskFromOneThatIsAlmostFull) {
  MachineFacts facts = good_machine();
  facts.disk.total_bytes = std::uint64_t{100} << 30U;
  facts.disk.free_bytes = std::uint64_t{5} << 30U;
  EXPECT_TRUE(diagnose(facts).empty());
  facts.disk.free_bytes = 1U << 30U;
  EXPECT_FALSE(diagnose(facts).at(0).is_fault);
  facts.disk.free_bytes = 1U << 20U;
  EXPECT_TRUE(diagnose(facts).at(0).is_fault);
}

TEST(Doctor, ReadsWhichControllersOfCgroupsAreMissing) {
  EXPECT_EQ(missing_controllers("cpuset cpu io\npids\ncpu\n"), std::vector<std::string>{"memory"});
  MachineFacts facts = good_machine();
  facts.missing_controllers = {"memory"};
  ASSERT_EQ(diagnose(facts).size(), 1U);
  EXPECT_EQ(diagnose(facts)[0].what, "the kernel has no cgroup controller memory");
}

TEST(Doctor, ReadsWhoHasThePortsOfASwarm) {
  const auto taken = taken_ports(
      "udp UNCONN 0 0 0.0.0.0:4789 0.0.0.0:*\n"
      "tcp LISTEN 0 128 *:2377 *:* users:((\"dockerd\",pid=7,fd=3))\n"
      "tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:((\"sshd\",pid=8,fd=3))\n");
  ASSERT_EQ(taken.size(), 1U) << "the kernel's own sockets are those of VXLAN";
  EXPECT_EQ(taken[0].port, "2377/tcp");
  EXPECT_EQ(taken[0].program, "dockerd");
  EXPECT_EQ(taken_ports("udp UNCONN 0 0 *:2377 *:* users:((\"nc\",pid=7,fd=3))\n").size(), 1U);
  EXPECT_TRUE(taken_ports("udp UNCONN 0 0 *:2377 *:* users:((\"wireguard-go\",pid=7,fd=3))\n").empty());
  EXPECT_TRUE(taken_ports("tcp LISTEN 0 128 *:2377 *:* users:((\"skeind\",pid=7,fd=3))\n").empty());
}

TEST(Doctor, FindsThatFullPacketsPassOnTheLoopback) {
  EXPECT_EQ(try_packets("127.0.0.1").state, PacketPath::State::passes);
  EXPECT_EQ(try_packets("not an address").state, PacketPath::State::unknown);
}

}  // namespace
}  // namespace skein::cli
