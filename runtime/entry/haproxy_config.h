// HAProxy's configuration for a set of routes (docs/dev/design/routes.md). Pure.
//
// Hosts, paths and options are in a map, and certificates in a list, so they change without a reload. Each route
// has a backend, and spare backends wait for new routes. REQUIRES: values are checked (route_labels.h, route_files.h).
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "events/proto/routes.pb.h"

namespace skein::entry {

// HAProxy inherits its folder as this descriptor, because its user cannot enter the folders above it.
inline constexpr std::string_view kFolderPath = "/proc/self/fd/3/";
inline constexpr int kFirstSocket = 4;  // HTTP, HTTPS; then both for IPv6; then the pipe for requests
inline int web_socket_count(bool has_ipv6) { return has_ipv6 ? 4 : 2; }
inline constexpr const char* kConfigFile = "haproxy.cfg";
inline constexpr const char* kMapFile = "routes.map";
inline constexpr const char* kCertificateList = "load/certificates.list";
inline constexpr const char* kHoldServer = "hold";

struct Backend {
  std::size_t number = 0;
  EntryRoute route;
};

struct ProxyContent {
  EntrySettings settings;
  std::string own_address;
  std::map<std::string, Backend> backends;          // by EntryRoute.key
  std::map<std::string, std::string> certificates;  // PEM by host
  std::map<std::string, int> http2_routes;          // by host: how many of its routes have tasks that speak HTTP/2
  std::map<std::string, std::string> orders;        // entries of the map; see order_entries()
  std::size_t next_backend = 0;                     // this one and those up to `backend_end` are spare
  std::size_t backend_end = 0;
};

// The files by their names in the folder. Those below load/ are needed only until HAProxy has read them.
// `reloads`: of the master, with the one that these files are for.
std::map<std::string, std::string> proxy_files(const ProxyContent& content, bool has_ipv6, std::uint64_t reloads);

// The entries of the map that name the hosts whose challenges the proxy answers.
std::map<std::string, std::string> order_entries(const RouteChanges& changes);

std::string backend_name(std::size_t number);
std::string server_name(const RouteTarget& target);
std::string task_of_server(const std::string& name);
std::uint32_t port_to_connect(const std::string& route_key, const RouteTarget& target);
std::string server_settings(const std::string& route_key, const RouteTarget& target);  // what follows the name
std::string certificate_file(const std::string& host);
std::string certificate_line(const ProxyContent& content, const std::string& host);  // of the list

}  // namespace skein::entry
