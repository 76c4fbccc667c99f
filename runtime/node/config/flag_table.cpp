#include "runtime/node/config/flag_table.h"

#include <algorithm>

namespace skein {
namespace {

constexpr FlagUse kNoEffect = FlagUse::no_effect, kFixed = FlagUse::fixed;
constexpr bool kSwitch = true;

constexpr std::string_view kOwnRules =
    "skeind's networks need firewall rules; remove this option, and restrict published ports in the chain DOCKER-USER";
constexpr std::string_view kNoContainerd = "containers are run by crun and conmon, without containerd";
constexpr std::string_view kOneRuntime = "containers are run by crun; remove this option";
constexpr std::string_view kRealtime =
    "no real-time budget is kept for containers; see --cpu-shares and --cpus of docker run";
constexpr std::string_view kRaftTicks = "the timing of managers cannot be configured";

constexpr FlagRow kRows[] = {
    // Flags that only skeind has.
    {"control", "control"},
    {"registry-certs", "registry-certs"},
    {"registry-retry-delay", "registry-retry-delay"},
    {"hostname", "hostname"},
    {"node-comeback", "node-comeback"},
    {"log-head-interval", "log-head-interval"},
    {"log-head-file", "log-head-file"},
    {"log-head-url", "log-head-urls"},
    {"log-witness-key", "log-witness-keys"},
    {"log-access", "log-access"},
    {"remote-calls", "remote-calls"},
    {"log-failure-lines", "log-failure-lines"},
    {"output-keep-size", "output-keep-size"},
    {"output-keep-age", "output-keep-age"},
    {"requests-keep-age", "requests-keep-age"},
    {"requests-keep-size", "requests-keep-size"},
    {"access-rules", "access-rules"},
    {"plugin-dir", "plugin-dir"},
    {"acme-dns-dir", "acme-dns-dir"},
    {"balancer", "balancer"},
    {"catalog-addr", "catalog-addr"},
    {"catalog-dns", "catalog-dns"},
    {"console", "console"},
    // The daemon.
    {"config-file", ""},
    {"validate", ""},
    {"help", ""},
    {"version", ""},
    {"host", "hosts"},
    {"group", "group"},
    {"tls", "tls"},
    {"tlsverify", "tlsverify"},
    {"tlscacert", "tlscacert"},
    {"tlscert", "tlscert"},
    {"tlskey", "tlskey"},
    {"authorization-plugin", "authorization-plugins"},
    {"data-root", "data-root"},
    {"exec-root", "exec-root"},
    {"pidfile", "pidfile"},
    {"debug", "debug"},
    {"log-level", "log-level"},
    {"log-format", "log-format"},
    {"raw-logs", "raw-logs"},
    {"label", "labels"},
    {"metrics-addr", "metrics-addr"},
    {"node-generic-resource", "node-generic-resources"},
    {"swarm-default-advertise-addr", "swarm-default-advertise-addr"},
    {"live-restore", "live-restore", kNoEffect, "containers always keep running while the daemon is stopped", "true",
     kSwitch},
    {"shutdown-timeout", "shutdown-timeout", kNoEffect,
     "containers keep running while the daemon is stopped, so there is no need to wait for them", "15"},
    {"experimental", "experimental", kNoEffect, "no feature depends on it", "false", kSwitch},
    {"feature", "features", kNoEffect, "images are always built without BuildKit and stored without containerd",
     "buildkit=false containerd-snapshotter=false"},
    {"", "builder", kNoEffect, "the build cache consists of images; docker builder prune removes unused ones"},
    {"api-cors-header", "api-cors-header", kFixed,
     "requests from web pages of other origins are refused; use a proxy that authenticates users"},
    {"oom-score-adjust", "oom-score-adjust", kFixed, "set OOMScoreAdjust= in the systemd unit of skeind", "0"},
    {"rootless", "rootless", kFixed, "skeind needs root: run it as root", "false", kSwitch},
    {"", "swarm-raft-heartbeat-tick", kFixed, kRaftTicks, "0 1"},
    {"", "swarm-raft-election-tick", kFixed, kRaftTicks, "0 10"},
    {"", "network-diagnostic-port", kFixed, "there is no diagnostic server; use skein or --metrics-addr", "0"},
    {"", "deprecated-key-path", kNoEffect, "the daemon has no such key"},
    // Images.
    {"registry-mirror", "registry-mirrors"},
    {"insecure-registry", "insecure-registries"},
    {"max-concurrent-downloads", "max-concurrent-downloads"},
    {"max-download-attempts", "max-download-attempts"},
    {"max-concurrent-uploads", "max-concurrent-uploads", kNoEffect, "the layers of an image are pushed one at a time"},
    {"http-proxy", "http-proxy"},
    {"https-proxy", "https-proxy"},
    {"no-proxy", "no-proxy"},
    {"allow-nondistributable-artifacts", "allow-nondistributable-artifacts", kNoEffect,
     "docker push sends all layers of an image to any registry"},
    {"storage-driver", "storage-driver", kFixed, "images and containers always use overlayfs; remove this option",
     "overlay2 overlay overlayfs", false, 's'},
    {"storage-opt", "storage-opts", kFixed, "overlayfs has no options, and containers have no disk quota",
     "overlay2.override_kernel_check=true overlay2.override_kernel_check=1"},
    // Containers.
    {"cgroup-parent", "cgroup-parent"},
    {"log-driver", "log-driver"},
    {"log-opt", "log-opts"},
    {"default-ulimit", "default-ulimits"},
    {"default-shm-size", "default-shm-size"},
    {"default-ipc-mode", "default-ipc-mode", kNoEffect,
     "every container can share its IPC namespace: docker run --ipc container:NAME", "shareable"},
    {"init", "init"},
    {"init-path", "init-path"},
    {"no-new-privileges", "no-new-privileges"},
    {"dns", "dns"},
    {"dns-opt", "dns-opts"},
    {"dns-search", "dns-search"},
    {"exec-opt", "exec-opts", kFixed,
     "skeind creates the cgroups of containers itself, without systemd; remove this option and use --cgroup-parent",
     "native.cgroupdriver=cgroupfs"},
    {"default-cgroupns-mode", "default-cgroupns-mode"},
    {"add-runtime", "runtimes", kFixed, kOneRuntime},
    {"default-runtime", "default-runtime", kFixed, kOneRuntime, "crun runc io.containerd.runc.v2"},
    {"containerd", "containerd", kNoEffect, kNoContainerd},
    {"containerd-namespace", "containerd-namespace", kNoEffect, kNoContainerd},
    {"containerd-plugins-namespace", "containerd-plugins-namespace", kNoEffect, kNoContainerd},
    {"", "containerd-plugin-namespace", kNoEffect, kNoContainerd},
    {"cri-containerd", "cri-containerd", kFixed, kNoContainerd, "false", kSwitch},
    {"cdi-spec-dir", "cdi-spec-dirs", kFixed, "specify devices by name: docker run --device"},
    {"cpu-rt-period", "cpu-rt-period", kFixed, kRealtime, "0"},
    {"cpu-rt-runtime", "cpu-rt-runtime", kFixed, kRealtime, "0"},
    {"seccomp-profile", "seccomp-profile", kFixed,
     "the default profile is always Docker's built-in one; set another one per container: docker run --security-opt "
     "seccomp=FILE",
     "builtin"},
    {"selinux-enabled", "selinux-enabled", kFixed, "SELinux is not supported; AppArmor is used if the node has it",
     "false", kSwitch},
    {"userns-remap", "userns-remap", kFixed,
     "containers cannot have their own user namespace; run them as another user: docker run --user"},
    // Networks.
    {"bip", "bip"},
    {"fixed-cidr", "fixed-cidr"},
    {"default-gateway", "default-gateway"},
    {"ipv6", "ipv6"},
    {"bip6", "bip6"},
    {"fixed-cidr-v6", "fixed-cidr-v6"},
    {"default-gateway-v6", "default-gateway-v6"},
    {"default-address-pool", "default-address-pools"},
    {"mtu", "mtu"},
    {"icc", "icc"},
    {"ip", "ip"},
    {"ip-masq", "ip-masq"},
    {"bridge", "bridge", kFixed, "the default bridge is docker0; see docker network create for others", "docker0",
     false, 'b'},
    {"default-network-opt", "default-network-opts", kFixed,
     "set options when you create a network: docker network create --opt"},
    {"host-gateway-ip", "host-gateway-ip"},
    {"", "host-gateway-ips", kFixed, "write one address as host-gateway-ip"},
    {"ip-forward", "ip-forward", kFixed, "the node must forward packets, so that containers can reach other machines",
     "true", kSwitch},
    {"ip-forward-no-drop", "ip-forward-no-drop"},
    {"iptables", "iptables", kFixed, kOwnRules, "true", kSwitch},
    {"ip6tables", "ip6tables", kFixed, kOwnRules, "true", kSwitch},
    {"allow-direct-routing", "allow-direct-routing", kFixed,
     "publish ports to make them reachable from other machines: docker run --publish", "false", kSwitch},
    {"userland-proxy", "userland-proxy", kNoEffect, "the kernel forwards published ports, also on loopback", "false",
     kSwitch},
    {"userland-proxy-path", "userland-proxy-path", kNoEffect, "the kernel forwards published ports"},
    {"network-control-plane-mtu", "network-control-plane-mtu", kNoEffect, "nodes communicate by TCP"},
};

template <class Matches>
const FlagRow* find_row(const Matches& matches) {
  const auto* found = std::find_if(std::begin(kRows), std::end(kRows), matches);
  return found == std::end(kRows) ? nullptr : found;
}

}  // namespace

std::span<const FlagRow> flag_rows() { return kRows; }

const FlagRow* find_flag(std::string_view flag) {
  return find_row([&](const FlagRow& row) { return !flag.empty() && row.flag == flag; });
}

const FlagRow* find_key(std::string_view key) {
  return find_row([&](const FlagRow& row) { return !key.empty() && row.key == key; });
}

bool is_usual(const FlagRow& row, const std::string& value) {
  if (value.empty()) return true;
  std::string_view rest = row.usual;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(' '), rest.size());
    if (rest.substr(0, end) == value) return true;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return false;
}

}  // namespace skein
