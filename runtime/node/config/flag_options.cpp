#include "runtime/node/config/flag_options.h"

#include <CLI/CLI.hpp>

#include "runtime/node/config/flag_table.h"
#include "runtime/node/daemon_config.h"

namespace skein {
namespace {

void describe_daemon(CLI::App& app, DaemonConfig& config) {
  app.add_option("--config-file", config.config_file,
                 "Configuration file (default /etc/skein/skeind.json if it exists)");
  app.add_flag("--validate", config.validate, "Check the flags and the configuration file, and exit");
  app.add_option("--control", config.control, "Control socket for the skein CLI (default <exec-root>/control.sock)");
  app.add_option("--data-root", config.data_root, "Root directory of persistent state")->capture_default_str();
  app.add_option("--exec-root", config.exec_root, "Root directory of execution state")->capture_default_str();
  app.add_option("-p,--pidfile", config.pidfile, "Path for the daemon's PID file (default <exec-root>/skeind.pid)");
  app.add_option("--label", config.labels, "Set key=value labels on the daemon");
  app.add_option("--hostname", config.hostname, "Name of this node (default: the machine's host name)");
  app.add_option("--metrics-addr", config.metrics_addr, "Address (HOST:PORT) that serves Prometheus metrics");
  app.add_option("--catalog-addr", config.catalog_addr,
                 "Address (HOST:PORT) that serves the catalog of published ports, with Consul's HTTP API");
  app.add_option("--catalog-dns", config.catalog_dns,
                 "Loopback address (HOST:PORT) that serves the same catalog, with DNS");
  app.add_option("--console", config.console_addr, "Address (HOST:PORT) that serves the web console");
}

void describe_sockets(CLI::App& app, DaemonConfig& config) {
  app.add_option("-H,--host", config.hosts, "Daemon socket(s) to serve the Docker Engine API on");
  app.add_option("-G,--group", config.group, "Group of the unix sockets, if it exists")->capture_default_str();
  app.add_flag("--tls", config.tls, "Use TLS on TCP sockets; implied by --tlsverify");
  app.add_flag("--tlsverify", config.tls_verify, "Use TLS on TCP sockets and require client certificates");
  app.add_option("--tlscacert", config.tls_ca, "CA that signs the clients' certificates (default ~/.docker/ca.pem)");
  app.add_option("--tlscert", config.tls_cert, "The daemon's certificate (default ~/.docker/cert.pem)");
  app.add_option("--tlskey", config.tls_key, "Private key of that certificate (default ~/.docker/key.pem)");
  app.add_option("--authorization-plugin", config.authorization_plugins,
                 "Docker's authorization plugin to ask about each request");
  app.add_option("--plugin-dir", config.plugin_dir,
                 "Folder with the sockets and address files of plugins, instead of Docker's folders");
  app.add_option("--acme-dns-dir", config.dns_programs, "Folder with the programs that the setting acme.dns may name")
      ->capture_default_str();
}

void describe_log(CLI::App& app, DaemonConfig& config) {
  app.add_flag("-D,--debug", config.debug, "Log at level debug");
  app.add_option("-l,--log-level", config.log_level, "Logging level")
      ->check(CLI::IsMember({"debug", "info", "warn", "error", "fatal"}))
      ->capture_default_str();
  app.add_option("--log-format", config.log_format, "Format of the daemon's log: text or json")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  app.add_flag("--raw-logs", config.raw_logs, "Never color the daemon's log");
}

void describe_cluster(CLI::App& app, DaemonConfig& config) {
  app.add_option("--swarm-default-advertise-addr", config.advertise_addr,
                 "Default address or interface that swarm init and join advertise");
  app.add_option("--node-generic-resource", config.generic_resources, "Advertise user-defined resource");
  app.add_option("--node-comeback", config.restart_grace_s,
                 "Grace period in seconds before a disconnected node is marked down (used by the leader)")
      ->check(CLI::Range(0, 86400))
      ->capture_default_str();
  app.add_option("--log-head-interval", config.head_interval_s,
                 "Seconds between signed heads of the event log; 0: only on request (used by the leader)")
      ->check(CLI::Range(0, 31'536'000))
      ->capture_default_str();
  app.add_option("--log-head-file", config.head_file,
                 "File to which this manager appends the heads that it has signed");
  app.add_option("--log-head-url", config.head_urls,
                 "Webhook, or witness (URL/add-checkpoint), to which this manager sends the heads that it has signed");
  app.add_option("--log-witness-key", config.witness_keys,
                 "Public key of a witness (NAME+ID+KEY), whose signature then becomes a part of heads and claims");
  app.add_option("--log-access", config.log_access,
                 "Accesses on this node that are written to the event log: off, changes or all")
      ->check(CLI::IsMember({"off", "changes", "all"}))
      ->capture_default_str();
  app.add_option("--remote-calls", config.remote_calls,
                 "Whether users of managers may exec, cp, inspect ... in containers of this node: on or off")
      ->check(CLI::IsMember({"on", "off"}))
      ->capture_default_str();
  app.add_option("--log-failure-lines", config.failure_lines,
                 "Number of last output lines of a failed task that are written to the event log; 0: none")
      ->check(CLI::Range(0, 50))
      ->capture_default_str();
  app.add_option("--output-keep-size", config.output_keep_size,
                 "Disk space for the output of tasks whose containers have been removed; 0: none is kept")
      ->capture_default_str();
  app.add_option("--output-keep-age", config.output_keep_age,
                 "Time after the end of such a task for which its output is kept; 0: none is kept")
      ->capture_default_str();
  app.add_option("--requests-keep-size", config.requests_keep_size,
                 "Disk space for the requests to routes that this node has served; 0: none are kept")
      ->capture_default_str();
  app.add_option("--requests-keep-age", config.requests_keep_age, "Time for which they are kept; 0: none are kept")
      ->capture_default_str();
  app.add_option("--access-rules", config.access_rules, "File with rules that deny access");
  app.add_option("--balancer", config.balancer,
                 "Load balancer: ipvs or nftables (default: ipvs if the kernel supports it)")
      ->check(CLI::IsMember({"ipvs", "nftables"}));
}

void describe_images(CLI::App& app, DaemonConfig& config) {
  app.add_option("--registry-mirror", config.registry_mirrors, "Mirror of Docker Hub to try first");
  app.add_option("--insecure-registry", config.insecure_registries, "Registry (host:port or CIDR) to use without TLS");
  app.add_option("--registry-certs", config.registry_certs,
                 "Folder with CA certificates of registries: HOST:PORT/ca.crt")
      ->capture_default_str();
  app.add_option("--max-concurrent-downloads", config.downloads_max, "Number of layers that a pull downloads at a time")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--max-download-attempts", config.download_attempts, "Attempts to download or upload a layer")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--registry-retry-delay", config.registry_retry_delay_s,
                 "Seconds before a layer is downloaded or uploaded again; grows by as much with each attempt")
      ->check(CLI::Range(0, 600))
      ->capture_default_str();
  app.add_option("--http-proxy", config.http_proxy, "Proxy for registries without TLS (default: $HTTP_PROXY)");
  app.add_option("--https-proxy", config.https_proxy, "Proxy for registries (default: $HTTPS_PROXY)");
  app.add_option("--no-proxy", config.no_proxy,
                 "Hosts to reach without the proxy, comma-separated (default: $NO_PROXY)");
}

void describe_containers(CLI::App& app, DaemonConfig& config) {
  app.add_option("--cgroup-parent", config.cgroup_parent, "Parent cgroup of all containers")->capture_default_str();
  app.add_option("--log-driver", config.log_driver, "Default driver for container logs")->capture_default_str();
  app.add_option("--log-opt", config.log_opts, "Default log driver options for containers: key=value");
  app.add_option("--default-ulimit", config.ulimits, "Default ulimits for containers: name=soft[:hard]");
  app.add_option("--default-shm-size", config.shm_size, "Default size of /dev/shm")->capture_default_str();
  app.add_flag("--init", config.init, "Run an init process in containers by default");
  app.add_option("--init-path", config.init_path,
                 "Path of that init program (default: docker-init, tini-static or catatonit)");
  app.add_flag("--no-new-privileges", config.no_new_privileges, "Set no-new-privileges on new containers");
  app.add_option("--default-cgroupns-mode", config.cgroup_namespaces,
                 "Cgroup namespace of containers: private or host (default: private with cgroups v2, host with v1)");
  app.add_option("--host-gateway-ip", config.host_gateway,
                 "Address for which host-gateway stands in --add-host (default: that of the default bridge)");
  app.add_option("--dns", config.dns, "DNS server of containers that set none (default: the node's)");
  app.add_option("--dns-opt", config.dns_options, "DNS option of containers that set none");
  app.add_option("--dns-search", config.dns_search, "DNS search domain of containers that set none");
}

void describe_networks(CLI::App& app, DaemonConfig& config) {
  app.add_option("--bip", config.bridge_address, "Address of the default bridge, with its prefix length");
  app.add_option("--fixed-cidr", config.fixed_cidr,
                 "Part of the default bridge's subnet from which containers get addresses");
  app.add_option("--default-gateway", config.default_gateway,
                 "Gateway of the default bridge; must be the address of --bip");
  app.add_flag("--ipv6", config.ipv6, "Give containers on the default bridge IPv6 addresses, too");
  app.add_option("--bip6", config.bridge_address6, "IPv6 address of the default bridge, with its prefix length");
  app.add_option("--fixed-cidr-v6", config.fixed_cidr6,
                 "IPv6 subnet of the default bridge, or the part of it from which containers get addresses");
  app.add_option("--default-gateway-v6", config.default_gateway6,
                 "IPv6 gateway of the default bridge; must be the address of --bip6");
  app.add_option("--default-address-pool", config.address_pools,
                 "Address pool for the local networks of this node: base=CIDR,size=LENGTH");
  app.add_option("--mtu", config.mtu, "MTU of the default bridge (default 1500)")->check(CLI::Range(0, 65535));
  app.add_flag("--icc", config.icc, "Allow containers on the default bridge to reach each other (default true)");
  app.add_option("--ip", config.published_ip, "Default address of published ports (default 0.0.0.0)");
  app.add_flag("--ip-forward-no-drop", config.allows_routing,
               "Forward packets between the other networks of this machine, too");
  app.add_flag("--ip-masq", config.masquerade, "Masquerade packets that leave the default bridge (default true)");
}

std::string names_of(const FlagRow& row) {
  const std::string name = "--" + std::string{row.flag};
  return row.letter == 0 ? name : std::string{"-"} + row.letter + "," + name;
}

// Flags in an empty group are not shown by --help.
void describe_others(CLI::App& app, OtherFlags& others) {
  for (const FlagRow& row : flag_rows()) {
    if (row.use == FlagUse::understood || row.flag.empty()) continue;
    std::vector<std::string>& values = others[std::string{row.flag}];
    if (row.is_switch)
      app.add_flag(names_of(row), values, "")->group("");
    else
      app.add_option(names_of(row), values, "")->allow_extra_args(false)->group("");
  }
}

}  // namespace

void describe_flags(CLI::App& app, DaemonConfig& config, OtherFlags& others) {
  app.set_version_flag("-v,--version", "Skein version " SKEIN_VERSION);
  describe_daemon(app, config);
  describe_sockets(app, config);
  describe_log(app, config);
  describe_cluster(app, config);
  describe_images(app, config);
  describe_containers(app, config);
  describe_networks(app, config);
  describe_others(app, others);
}

}  // namespace skein
