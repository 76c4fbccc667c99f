// DaemonConfig: what skeind was told on its command line and in its configuration file. dockerd's flags and words where
// it has them; config/flag_table.h says what becomes of those that are not here.
//
// Defaults: -H unix:///run/skein/docker.sock, --data-root /var/lib/skein, --exec-root /run/skein. Everything this
// daemon keeps lives under the two roots and the sockets given, so several daemons share a machine by giving each its
// own.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein {

struct DaemonConfig {
  std::string config_file;               // a missing one counts as empty unless it was typed
  bool validate = false;                 // only check, and exit
  std::vector<std::string> hosts;        // unix://PATH, tcp://HOST:PORT or fd://
  std::string group = "docker";          // of the unix sockets; only a group that was typed must exist
  bool tls = false, tls_verify = false;  // of TCP sockets; the second asks clients for a certificate
  std::string tls_ca, tls_cert, tls_key;
  std::string control;  // unix://PATH
  std::string data_root = "/var/lib/skein";
  std::string exec_root = "/run/skein";
  std::string pidfile;  // empty: <exec-root>/skeind.pid
  std::string log_level = "info";
  bool debug = false;  // log level debug, whatever log_level says
  std::string log_format = "text";
  bool raw_logs = false;
  std::vector<std::string> labels;  // key=value
  std::string cgroup_parent = "/skein";
  std::vector<std::string> insecure_registries;
  std::string registry_certs = "/etc/docker/certs.d";  // <host:port>/ca.crt, client.cert, client.key
  std::string metrics_addr;                            // HOST:PORT on the loopback; empty: off
  std::string catalog_addr, catalog_dns;               // likewise, for readers of Consul's catalog
  std::string console_addr;                            // HOST:PORT of the console; empty: off
  std::string hostname;                                // empty: the machine's
  std::vector<std::string> generic_resources;          // kind=count or kind=name
  int restart_grace_s = 15;                            // until a node whose daemon was killed counts as down
  int head_interval_s = 3600;                          // between signed heads of the log; 0: only when asked
  std::string head_file;                               // to which they are appended; empty: none
  std::vector<std::string> head_urls;                  // http(s)://..., to which they are sent
  std::vector<std::string> witness_keys;               // C2SP vkeys of the witnesses among them
  std::string remote_calls = "on";                     // whether managers reach its containers: on or off
  std::string log_access = "changes";                  // accesses that are logged: off, changes or all
  std::vector<std::string> authorization_plugins;      // names, in the order in which they are asked
  std::string plugin_dir;                              // with sockets and addresses of plugins; empty: Docker's folders
  std::string access_rules;                            // a file (runtime/access/access_rules.h); empty: none
  std::string dns_programs = "/etc/skein/acme-dns";    // the folder of programs that the setting acme.dns may name
  int failure_lines = 10;                              // of a failed task's output that the log keeps
  std::string log_driver = "json-file";                // of containers that name none
  std::vector<std::string> log_opts;                   // key=value, of that driver
  std::string requests_keep_size = "256MiB";           // for the requests that an entry node has served
  std::string requests_keep_age = "7d";
  std::string output_keep_size = "256MiB";  // for the output of tasks whose containers are removed
  std::string output_keep_age = "7d";       // likewise
  std::string balancer;                     // ipvs or nftables; empty: as the kernel allows
  std::string advertise_addr;               // address or interface, of a swarm that names none

  std::vector<std::string> registry_mirrors;  // http(s)://HOST[:PORT][/PATH], of Docker Hub
  int downloads_max = 3;                      // layers of one pull at a time
  int download_attempts = 5;
  int registry_retry_delay_s = 5;
  std::string http_proxy, https_proxy, no_proxy;  // for registries; may hold a password

  // Of containers that do not say otherwise.
  std::vector<std::string> ulimits;  // name=soft[:hard]
  std::string shm_size = "64M";
  bool init = false;
  std::string init_path;
  bool no_new_privileges = false;
  std::string cgroup_namespaces;  // private or host; empty: private with cgroups v2
  std::string host_gateway;       // address for which host-gateway stands; empty: the default bridge's
  std::vector<std::string> dns, dns_options, dns_search;

  // Of the default bridge.
  std::string bridge_address;  // with prefix length; empty: chosen
  std::string fixed_cidr, default_gateway;
  bool ipv6 = false;
  std::string bridge_address6, fixed_cidr6, default_gateway6;  // likewise
  int mtu = 0;                                                 // 0: 1500
  bool icc = true;                                             // its containers reach each other
  bool masquerade = true;                                      // what leaves it has the node's address
  bool allows_routing = false;                                 // between the node's other networks
  std::string published_ip;                                    // of ports published without an address; empty: all
  // Of every bridge network that names no subnet: base=CIDR,size=LENGTH. None: Docker's.
  std::vector<std::string> address_pools;

  std::vector<std::string> remarks;  // what was asked for without effect, for the log
};

// REQUIRES options that config/config_checks.h accepts.
LogDriver default_log(const DaemonConfig& config);

// HOST:PORT with a port that is a number; no host means the loopback. Refused: anything else. Whether the host is known
// and on the loopback is seen when somebody listens there (runtime/http/listener.h).
struct TcpAddress {
  std::string host;
  std::uint16_t port = 0;
};
Result<TcpAddress> tcp_address(const std::string& typed);

// The path of unix://PATH; refused when it is something else.
Result<std::string> unix_path(const std::string& host);

}  // namespace skein
