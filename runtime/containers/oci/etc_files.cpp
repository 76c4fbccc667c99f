#include "runtime/containers/oci/etc_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/oci/resolv_conf.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

Refusal fault(const std::string& what) { return {Errc::fault, what + ": " + ::strerror(errno)}; }

Result<void> write_file(const std::string& path, const std::string& data, mode_t mode) {
  const UniqueFd fd{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)};
  if (!fd) return fault("cannot create " + path);
  for (std::size_t done = 0; done < data.size();) {
    const auto n = ::write(fd.get(), data.data() + done, data.size() - done);
    if (n < 0) return fault("cannot write " + path);
    done += static_cast<std::size_t>(n);
  }
  return {};
}

// The ingress network is first, if the task is on it, and leads to published ports only.
bool begins_with_ingress(const AssignedTask& task) {
  const auto& ports = task.endpoint().spec().ports();
  return std::any_of(ports.begin(), ports.end(),
                     [](const PortConfig& port) { return port.publish_mode() == PortConfig::INGRESS; });
}

// What others reach the task by: its addresses on the swarm's networks, else on the node's own bridge.
std::vector<std::string> own_addresses(const PrepareRequest& request) {
  std::vector<std::string> own, ingress;
  const auto& networks = request.task->networks();
  for (const TaskNetwork& network : networks) {
    const bool is_ingress = &network == &networks[0] && begins_with_ingress(*request.task);
    for (const std::string& cidr : network.addresses())
      (is_ingress ? ingress : own).push_back(cidr.substr(0, cidr.find('/')));
  }
  if (!own.empty()) return own;
  if (!ingress.empty() || request.address.empty()) return ingress;
  return {request.address};
}

// Programs that find an IPv6 address for a name would fail there.
bool has_no_ipv6(const AssignedTask& task) {
  const auto& sysctls = task.spec().container().sysctls();
  return std::any_of(sysctls.begin(), sysctls.end(), [](const Label& each) {
    return each.key() == "net.ipv6.conf.all.disable_ipv6" && each.value() == "1";
  });
}

// A full name stands beside its first part.
std::vector<std::string> own_lines(const PrepareRequest& request, const std::string& hostname) {
  const std::string domain = run_options(request).value("Domainname", "");
  const std::string full = domain.empty() ? hostname : hostname + "." + domain;
  const auto dot = full.find('.');
  const std::string names = dot == std::string::npos ? full : full + " " + full.substr(0, dot);
  std::vector<std::string> lines;
  const bool only_v4 = has_no_ipv6(*request.task);
  for (const std::string& address : own_addresses(request))
    if (!only_v4 || address.find(':') == std::string::npos) lines.push_back(address + "\t" + names);
  return lines;
}

// "ip name ...", where the ip may be the word host-gateway.
Result<std::string> extra_host(const std::string& typed, const std::string& host_gateway) {
  const auto blank = typed.find(' ');
  if (blank == std::string::npos) return typed;
  std::string address = typed.substr(0, blank);
  if (address == "host-gateway") {
    if (host_gateway.empty()) return Refusal{Errc::fault, "unable to derive the IP value for host-gateway"};
    address = host_gateway;
  }
  return address + "\t" + typed.substr(blank + 1);
}

Result<std::string> hosts_text(const PrepareRequest& request, const std::string& hostname,
                               const std::string& host_gateway) {
  if (!request.hosts.empty()) return request.hosts;
  const auto& extra = request.task->spec().container().hosts();
  if (extra.empty() && is_on(*request.task, kHostNetwork)) return read_text("/etc/hosts");
  std::string text = "127.0.0.1\tlocalhost\n";
  if (!has_no_ipv6(*request.task))
    text +=
        "::1\tlocalhost ip6-localhost ip6-loopback\n"
        "fe00::0\tip6-localnet\n"
        "ff00::0\tip6-mcastprefix\n"
        "ff02::1\tip6-allnodes\n"
        "ff02::2\tip6-allrouters\n";
  for (const std::string& typed : extra) {
    auto line = extra_host(typed, host_gateway);
    if (!line) return line;
    text += *line + "\n";
  }
  for (const std::string& line : request.linked_hosts) text += line + "\n";
  for (const std::string& line : own_lines(request, hostname)) text += line + "\n";
  return text;
}

// Words for the node's own network have no addresses, and the default bridge has no names.
bool has_names(const AssignedTask& task) {
  const auto& networks = task.networks();
  return std::any_of(networks.begin(), networks.end(),
                     [](const auto& one) { return !one.addresses().empty() && one.network_id() != kBridgeNetwork; });
}

Resolver resolver_of(const PrepareRequest& request) {
  if (is_on(*request.task, kHostNetwork)) return Resolver::of_node;
  if (has_names(*request.task)) return Resolver::embedded;
  const auto is_ipv6 = [](const std::string& address) { return address.find(':') != std::string::npos; };
  return std::ranges::any_of(own_addresses(request), is_ipv6) ? Resolver::direct_with_ipv6 : Resolver::direct;
}

DnsConfig with_defaults(DnsConfig dns, const DnsConfig& defaults) {
  if (dns.nameservers().empty()) *dns.mutable_nameservers() = defaults.nameservers();
  if (dns.search().empty()) *dns.mutable_search() = defaults.search();
  if (dns.options().empty()) *dns.mutable_options() = defaults.options();
  return dns;
}

// The network plane's text is final; without one the spec's DNS settings replace the host's.
std::string resolv_text(const PrepareRequest& request, const DnsConfig& defaults) {
  if (!request.resolv_conf.empty()) return request.resolv_conf;
  const DnsConfig dns = with_defaults(request.task->spec().container().dns(), defaults);
  return resolv_conf_text(NodeResolvConf::read(), dns, resolver_of(request));
}

Result<void> mount_files(const std::string& dir) {
  if (::mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST) return fault("cannot create " + dir);
  if (::mount("tmpfs", dir.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0700") == 0) return {};
  return fault("cannot mount a tmpfs on " + dir);
}

// Of links that the container had before.
std::set<std::string> removed_aliases(const PrepareRequest& before, const PrepareRequest& now) {
  std::set<std::string> aliases;
  for (const ContainerLink& link : links_of(before.standalone.get())) aliases.insert(link.alias);
  for (const ContainerLink& link : links_of(now.standalone.get())) aliases.erase(link.alias);
  return aliases;
}

// "172.17.0.2\tdb 0123456789ab" -> db
std::string first_name(const std::string& line) {
  std::istringstream words{line};
  std::string address, name;
  words >> address >> name;
  return name;
}

// With the network of another container, the file is a hard link to that one's. `text` is what that container sees,
// which differs from its file if it has mounted another over it.
Result<void> write_or_share(const PrepareRequest& request, const std::string& dir, const std::string& name,
                            const std::string& text) {
  const std::string path = dir + "/" + name, owner = network_owner(*request.task);
  if (owner.empty()) return write_file(path, text, 0644);
  ::unlink(path.c_str());
  const std::string of_owner = dir + "/../" + owner + "/" + name;
  if (read_file(of_owner) == text && ::link(of_owner.c_str(), path.c_str()) == 0) return {};
  return write_file(path, text, 0644);
}

}  // namespace

Result<void> write_etc_files(const PrepareRequest& request, const EtcFacts& facts, const std::string& dir) {
  const auto hosts = hosts_text(request, facts.hostname, facts.host_gateway);
  if (!hosts) return hosts.refusal();
  if (auto done = write_or_share(request, dir, "hosts", *hosts); !done) return done;
  if (auto done = write_file(dir + "/hostname", facts.hostname + "\n", 0644); !done) return done;
  return write_or_share(request, dir, "resolv.conf", resolv_text(request, facts.dns));
}

// What the container itself has written there stays.
Result<void> change_names(const PrepareRequest& before, const PrepareRequest& now, const std::string& hostname,
                          const std::string& dir) {
  if (!network_owner(*now.task).empty()) return {};
  const auto old = own_lines(before, hostname);
  const auto unlinked = removed_aliases(before, now);
  std::istringstream lines{read_text(dir + "/hosts")};
  std::string text;
  for (std::string line; std::getline(lines, line);)
    if (std::find(old.begin(), old.end(), line) == old.end() && !unlinked.contains(first_name(line)))
      text += line + "\n";
  for (const std::string& line : own_lines(now, hostname)) text += line + "\n";
  return write_file(dir + "/hosts", text, 0644);
}

Result<void> change_link(const std::string& alias, const std::string& address, const std::string& dir) {
  const std::string before = read_text(dir + "/hosts");
  std::istringstream lines{before};
  std::string text;
  for (std::string line; std::getline(lines, line);) {
    const bool is_link = first_name(line) == alias && line.find("\t" + alias + " ") != std::string::npos;
    text += (is_link ? address + line.substr(line.find('\t')) : line) + "\n";
  }
  return text == before ? Result<void>{} : write_file(dir + "/hosts", text, 0644);
}

Result<void> change_resolv_conf(const PrepareRequest& before, const PrepareRequest& now, const DnsConfig& defaults,
                                const std::string& dir) {
  if (has_names(*before.task) == has_names(*now.task)) return {};
  return write_file(dir + "/resolv.conf", resolv_text(now, defaults), 0644);
}

Result<std::vector<std::string>> write_task_files(const std::vector<TaskFile>& files, const std::string& dir) {
  std::vector<std::string> paths;
  if (files.empty()) return paths;
  if (auto mounted = mount_files(dir); !mounted) return mounted.refusal();
  for (const auto& file : files) {
    auto path = dir + "/" + std::to_string(paths.size());
    if (auto written = write_file(path, file.data, 0600); !written) return written.refusal();
    if (::chown(path.c_str(), file.uid, file.gid) != 0) return fault("cannot set the owner of a file");
    if (::chmod(path.c_str(), file.mode & 07777) != 0) return fault("cannot set the mode of a file");
    paths.push_back(std::move(path));
  }
  return paths;
}

}  // namespace skein
