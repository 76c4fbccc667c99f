#include "tools/skein/doctor/machine_reader.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <sstream>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/unique_fd.h"
#include "runtime/system/host_paths.h"
#include "tools/skein/client/subprocess.h"

namespace skein::cli {
namespace {

constexpr std::size_t kFlushes = 21;
constexpr std::size_t kTrialBytes = 65536;

// `command` is ours, never typed text.
Ended shell_command(const char* command) {
  const std::string script = std::string{"PATH=$PATH:$1; "} + command;
  Result<Ended> ended = run(Subprocess{{"/bin/sh", "-c", script, "sh", bundled_programs_folder()}});
  return ended ? *std::move(ended) : Ended{.code = 127, .out = {}, .err = {}};
}
std::string program_output(const char* command) { return shell_command(command).out; }
bool works(const char* command) { return shell_command(command).code == 0; }

double flush_ms(const UniqueFd& file) {
  std::array<double, kFlushes> took{};
  for (double& one : took) {
    const auto began = std::chrono::steady_clock::now();
    if (::pwrite(file.get(), "x", 1, 0) != 1 || ::fdatasync(file.get()) != 0) break;
    one = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  }
  std::nth_element(took.begin(), took.begin() + kFlushes / 2, took.end());
  return took[kFlushes / 2];
}

// The daemon is root, so the blocks that are reserved for root count as free.
DataDisk read_disk(const std::string& folder) {
  DataDisk disk;
  disk.folder = folder;
  if (struct statvfs about{}; ::statvfs(folder.c_str(), &about) == 0 && about.f_blocks > 0) {
    disk.free_bytes = std::uint64_t{about.f_bfree} * about.f_frsize;
    disk.total_bytes = std::uint64_t{about.f_blocks} * about.f_frsize;
  }
  const std::string path = folder + "/.skein-doctor", block(kTrialBytes, 'x');
  const UniqueFd file{::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)};
  const ssize_t written = file ? ::write(file.get(), block.data(), block.size()) : -1;
  if (written >= 0 && written < std::ssize(block)) errno = ENOSPC;
  if (written == std::ssize(block) && ::fdatasync(file.get()) == 0) {
    disk.flush_ms = flush_ms(file);
  } else {
    disk.write_error = std::strerror(errno);
  }
  ::unlink(path.c_str());
  return disk;
}

bool clock_is_synchronised() {
  timex clock{};
  return ::adjtimex(&clock) != TIME_ERROR;
}

bool has_line_with(const char* path, const std::string& word) { return read_text(path).contains(word); }

std::uint64_t number_in(const char* path) { return leading_number<std::uint64_t>(read_text(path)); }

}  // namespace

OtherFirewalls other_firewalls(const std::string& json) {
  OtherFirewalls found;
  const auto listed = nlohmann::json::parse(json, nullptr, false);
  if (!listed.is_object()) return found;
  bool has_own_chain = false;
  for (const auto& each : listed.value("nftables", nlohmann::json::array())) {
    const auto chain = each.value("chain", nlohmann::json::object());
    const std::string family = chain.value("family", ""), table = chain.value("table", "");
    has_own_chain = has_own_chain || chain.value("name", "") == "SKEIN-FORWARD";
    if (chain.value("hook", "") != "forward" || (family != "ip" && family != "inet") || table == "skein") continue;
    if (table == "firewalld") {
      found.has_firewalld = true;
    } else {
      auto& chains = chain.value("policy", "") == "drop" ? found.dropping_chains : found.other_chains;
      chains.push_back(family);
      chains.back().append(" ").append(table).append(" ").append(chain.value("name", ""));
    }
  }
  if (has_own_chain)
    for (auto* chains : {&found.dropping_chains, &found.other_chains}) std::erase(*chains, "ip filter FORWARD");
  return found;
}

std::vector<std::string> missing_controllers(const std::string& there) {
  std::vector<std::string> missing{"cpu", "memory", "pids"};
  std::istringstream names{there};
  for (std::string name; names >> name;) std::erase(missing, name);
  return missing;
}

// "tcp LISTEN 0 128 0.0.0.0:2377 0.0.0.0:* users:(("dockerd",pid=1,fd=7))"
std::vector<TakenPort> taken_ports(const std::string& lines) {
  std::vector<TakenPort> found;
  std::istringstream all{lines};
  for (std::string line; std::getline(all, line);) {
    std::istringstream fields{line};
    std::string protocol, state, received, sent, local;
    fields >> protocol >> state >> received >> sent >> local;
    const std::string port = local.substr(local.rfind(':') + 1) + "/" + protocol;
    if (port != "2377/tcp" && port != "4789/udp" && port != "2377/udp" && port != "2378/udp") continue;
    const std::size_t begin = line.find("((\"");
    if (begin == std::string::npos) continue;  // the kernel's own, for VXLAN or WireGuard
    const std::string program = line.substr(begin + 3, line.find('"', begin + 3) - begin - 3);
    const bool known = std::ranges::any_of(found, [&](const TakenPort& one) { return one.port == port; });
    if (program != "skeind" && program != "wireguard-go" && !known) found.push_back({port, program});
  }
  return found;
}

MachineFacts read_machine(const std::string& data_root) {
  MachineFacts facts;
  facts.has_overlayfs = works("modprobe -q overlay; grep -qw overlay /proc/filesystems");
  facts.has_vxlan = works("unshare --net ip link add skein0 type vxlan id 1 dstport 4789 2>/dev/null");
  facts.has_ipvs = works("modprobe -q ip_vs; test -e /proc/net/ip_vs");
  facts.has_wireguard = works(
      "command -v wg && { command -v wireguard-go || unshare --net ip link add skein0 type wireguard 2>/dev/null; }");
  facts.missing_controllers = missing_controllers(
      program_output("cat /sys/fs/cgroup/cgroup.controllers 2>/dev/null; awk '$4 == 1 {print $1}' /proc/cgroups"));
  facts.firewalls = other_firewalls(program_output("nft -j list chains 2>/dev/null"));
  facts.firewalls.has_user_rules =
      works("iptables -w 5 -S DOCKER-USER 2>/dev/null | grep ^-A | grep -qv -e '-j RETURN$' -e '-j SKEIN-FORWARD$'");
  facts.taken_ports = taken_ports(program_output("ss -Hlntup 2>/dev/null"));
  facts.clock_is_synchronised = clock_is_synchronised();
  facts.disk = read_disk(data_root);
  facts.inotify_instances = number_in("/proc/sys/fs/inotify/max_user_instances");
  facts.has_name_server = has_line_with("/etc/resolv.conf", "nameserver");
  return facts;
}

}  // namespace skein::cli
