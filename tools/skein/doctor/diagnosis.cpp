#include "tools/skein/doctor/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "runtime/wire/enroll/path_trouble.h"

namespace skein::cli {
namespace {

constexpr double kSlowFlush_ms = 20;
constexpr std::uint64_t kInotifyInstances = 512;
constexpr std::uint64_t kMebibyte = 1U << 20U;
constexpr std::uint64_t kFullDiskBytes = 64 * kMebibyte;  // both: or a tenth of a small disk
constexpr std::uint64_t kLowDiskBytes = 2048 * kMebibyte;
constexpr int kLeastMtu = 576;
constexpr const char* kWrongTimes =
    "times in the log are wrong, and certificates may be refused as expired or not valid yet";

void judge_kernel(const MachineFacts& facts, std::vector<Finding>& out) {
  if (!facts.has_overlayfs)
    out.push_back({true, "the kernel has no overlayfs", "no container can be created",
                   "modprobe overlay, or use a kernel that has it"});
  if (!facts.has_vxlan)
    out.push_back({true, "the kernel has no VXLAN", "containers on different nodes cannot reach each other",
                   "modprobe vxlan, or use a kernel that has it"});
  if (!facts.has_ipvs)
    out.push_back({false, "the kernel has no IPVS", "connections are balanced by nftables, which works as well", ""});
  if (!facts.has_wireguard)
    out.push_back({false, "WireGuard is missing", "this machine can be in a cluster of several only in a trusted LAN",
                   "apt install wireguard-tools; modprobe wireguard || apt install wireguard-go"});
  for (const std::string& name : facts.missing_controllers)
    out.push_back(
        {true, fmt::format("the kernel has no cgroup controller {}", name), "containers with such a limit do not start",
         fmt::format("add cgroup_enable={} to GRUB_CMDLINE_LINUX in /etc/default/grub; update-grub; reboot", name)});
}

// A finding without its consequence: which firewall probably drops the packets of containers, and what helps.
Finding firewall_finding(const OtherFirewalls& firewalls, bool drops_both_directions) {
  constexpr const char* kDrops = "another firewall drops forwarded packets";
  const auto of_chain = [&](const std::string& chain) -> Finding {
    return {
        true, fmt::format("{} (chain {})", kDrops, chain), "",
        fmt::format(R"(on this machine: nft 'insert rule {0} iifname {1} accept; insert rule {0} oifname {1} accept')",
                    chain, R"({ docker0, skgwbridge, "br-*", "skw*" })")};
  };
  if (!firewalls.dropping_chains.empty()) return of_chain(firewalls.dropping_chains.front());
  if (firewalls.has_firewalld)
    return {true, fmt::format("{} (firewalld)", kDrops), "",
            "on this machine: firewall-cmd --permanent --zone=trusted --add-interface=docker0 "
            "--add-interface=skgwbridge --add-interface=br-+ --add-interface=skw+ && firewall-cmd --reload"};
  if (firewalls.has_user_rules)  // that chain is there to restrict one direction
    return {drops_both_directions, "rules in DOCKER-USER drop forwarded packets", "",
            "if that is not intended, see iptables -S DOCKER-USER"};
  if (!firewalls.other_chains.empty()) return of_chain(firewalls.other_chains.front());
  return {true, fmt::format("{} (iptables)", kDrops), "", "on this machine: iptables -A DOCKER-USER -j SKEIN-FORWARD"};
}

void judge_forwarding(const MachineFacts& facts, std::vector<Finding>& out) {
  const Forwarding& seen = facts.forwarding;
  const OtherFirewalls& firewalls = facts.firewalls;
  if (!seen.was_tried && (firewalls.has_firewalld || !firewalls.dropping_chains.empty()))
    out.push_back({false, "another firewall may drop forwarded packets", "this can be tried only when skeind has run",
                   "start skeind, and run skein doctor again"});
  if (seen.leads_across)
    out.push_back({false, "this machine forwards packets between its networks",
                   "machines on one of them can reach the others through it",
                   "unless it is meant to be a router: iptables -P FORWARD DROP"});
  if (seen.leads_out && seen.leads_in) return;
  Finding finding = seen.is_on ? firewall_finding(firewalls, !seen.leads_out && !seen.leads_in)
                               : Finding{true, "net.ipv4.ip_forward is off", "", "systemctl restart skeind"};
  if (!seen.leads_out) finding.consequence = "containers on this node cannot reach other machines";
  if (!seen.leads_in)
    finding.consequence +=
        std::string{seen.leads_out ? "" : "; "} + "other machines cannot reach containers on this node";
  out.push_back(std::move(finding));
}

void judge_disk(const DataDisk& disk, std::vector<Finding>& out) {
  constexpr const char* kFails = "containers cannot be created, and a manager cannot record changes";
  constexpr const char* kFreeSpace = "free space there; docker system df shows what Skein uses";
  const std::uint64_t free_mib = disk.free_bytes / kMebibyte;
  if (disk.free_bytes < std::min(kFullDiskBytes, disk.total_bytes / 10)) {
    out.push_back(
        {true, fmt::format("the disk of {} is full: {} MiB are free", disk.folder, free_mib), kFails, kFreeSpace});
  } else if (!disk.write_error.empty()) {
    out.push_back({true, fmt::format("cannot write to {}: {}", disk.folder, disk.write_error), kFails,
                   "see df -h and df -i for its space, and dmesg for errors of the disk"});
  } else if (disk.free_bytes < std::min(kLowDiskBytes, disk.total_bytes / 10)) {
    out.push_back({false, fmt::format("the disk of {} is almost full: {} MiB are free", disk.folder, free_mib),
                   fmt::format("when it is full, {}", kFails), kFreeSpace});
  }
  if (disk.flush_ms > kSlowFlush_ms)
    out.push_back({false, fmt::format("the disk takes {:.0f} ms to flush a small write", disk.flush_ms),
                   "each command takes at least so long if this node is a manager",
                   "put /var/lib/skein on a faster disk, or make another node the manager"});
}

void judge_certificate(const NodeCertificate& certificate, std::vector<Finding>& out) {
  using Validity = NodeCertificate::State;
  constexpr const char* kRefused = "other nodes refuse the connections of this one";
  if (certificate.state == Validity::expired)
    out.push_back({true, "the certificate of this node expired at " + certificate.detail, kRefused,
                   "check the clock; skeind renews the certificate when it reaches a manager"});
  if (certificate.state == Validity::not_yet_valid)
    out.push_back({true, "the certificate of this node is not valid before " + certificate.detail, kRefused,
                   "correct the clock of this machine or of the leader: timedatectl set-ntp true"});
  if (certificate.state == Validity::invalid)
    out.push_back({true, "the certificate of this node cannot be used: " + certificate.detail, kRefused,
                   "restore it from a backup, or let the node leave the swarm and join again"});
}

void judge_network(const MachineFacts& facts, std::vector<Finding>& out) {
  judge_forwarding(facts, out);
  for (const TakenPort& taken : facts.taken_ports) {
    const bool is_fixed = taken.port == "2377/udp" || taken.port == "2378/udp";
    const char* advice =
        is_fixed ? "stop that program" : "stop that program, or choose another port with docker swarm init";
    out.push_back({true, fmt::format("port {} is in use by {}", taken.port, taken.program),
                   "this node cannot take part in a swarm",
                   taken.program == "dockerd" ? "systemctl disable --now docker.socket docker" : advice});
  }
  if (!facts.has_name_server)
    out.push_back({false, "/etc/resolv.conf names no DNS server", "containers find each other, but no other hosts",
                   "add a line: nameserver ADDRESS"});
}

void judge_packets(const PacketPath& packets, const std::string& to, std::vector<Finding>& out) {
  if (packets.state != PacketPath::State::too_narrow && packets.state != PacketPath::State::lost) return;
  out.push_back({true,
                 fmt::format("packets of 1500 bytes {} on the way to {}",
                             packets.state == PacketPath::State::lost ? "are lost" : "do not fit", to),
                 "connections between containers of both nodes hang as soon as they carry much",
                 fmt::format("raise the MTU between the nodes, or: skein setting set network.mtu {}",
                             packets.mtu == 0 ? kLeastMtu : packets.mtu)});
}

void judge_paths(const MachineFacts& facts, std::vector<Finding>& out) {
  if (!facts.missing_namespaces.empty() && !facts.paths.empty())
    out.push_back({true, fmt::format("port {}/udp cannot be tried", facts.data_path_port),
                   "the daemon's network namespaces are not in " + facts.missing_namespaces,
                   "run skein doctor --exec-root FOLDER, with the --exec-root of skeind"});
  for (const NodePath& path : facts.paths) {
    const std::string to = fmt::format("{} ({})", path.node, path.address);
    judge_packets(path.packets, to, out);
    if (path.loses_vxlan)
      out.push_back(
          {true, fmt::format("packets to port {}/udp are lost between this node and {}", facts.data_path_port, to),
           "containers on both nodes cannot reach each other, and published ports fail now and then",
           fmt::format(
               "on both nodes: iptables -I INPUT -p udp --dport {} -j ACCEPT  # in the tunnel: skein node paths",
               facts.data_path_port)});
  }
}

void judge_managers(const MachineFacts& facts, std::vector<Finding>& out) {
  for (const ManagerPath& path : facts.managers) {
    for (PathTrouble& trouble : troubles_of(path))
      out.push_back({trouble.is_fault, std::move(trouble.what),
                     trouble.is_fault ? "this machine cannot be a node of that manager's cluster" : kWrongTimes,
                     std::move(trouble.mend)});
    if (path.answer == ManagerPath::Answer::manager) judge_packets(path.packets, path.address, out);
  }
}

void judge_machine(const MachineFacts& facts, std::vector<Finding>& out) {
  if (!facts.clock_is_synchronised)
    out.push_back({false, "the clock is not synchronised", kWrongTimes, "timedatectl set-ntp true"});
  judge_disk(facts.disk, out);
  judge_certificate(facts.certificate, out);
  if (facts.inotify_instances < kInotifyInstances)
    out.push_back({false, fmt::format("fs.inotify.max_user_instances is {}", facts.inotify_instances),
                   "programs in containers that watch files fail when there are many of them",
                   "echo fs.inotify.max_user_instances=8192 > /etc/sysctl.d/60-skein.conf; "
                   "sysctl -p /etc/sysctl.d/60-skein.conf"});
}

}  // namespace

std::vector<Finding> diagnose(const MachineFacts& facts) {
  std::vector<Finding> findings;
  judge_kernel(facts, findings);
  judge_network(facts, findings);
  judge_managers(facts, findings);
  judge_paths(facts, findings);
  judge_machine(facts, findings);
  return findings;
}

}  // namespace skein::cli
