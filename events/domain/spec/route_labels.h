// Route labels: the HTTP routes that a service asks for with labels `skein.http.KEY`, or `skein.http.NAME.KEY` for
// further routes. docs/user/routes.md lists the keys. Only strict forms are accepted, because the values reach the
// proxy of every entry node. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proto/routes.pb.h"
#include "events/proto/types.pb.h"

namespace skein::route {

inline constexpr std::string_view kLabelPrefix = "skein.http.";
inline constexpr std::size_t kRoutesMax = 20;         // of a service
inline constexpr std::size_t kListMax = 100;          // hosts, paths or addresses of a route
inline constexpr std::size_t kHostPathsMax = 1000;    // hosts times paths, of a service
inline constexpr std::size_t kHeaderBytesMax = 8192;  // of those that a route sets in requests, and again in answers
inline constexpr std::int64_t kDrainDefault_ns = 30'000'000'000;
inline constexpr std::string_view kCookieDefault = "skein-task";
inline constexpr std::uint16_t kHttpPort = 80;
inline constexpr std::uint16_t kHttpsPort = 443;

std::string label_of(const RouteSpec& route, std::string_view key);  // "skein.http.api.port"
bool has_routes(const ServiceSpec& spec);                            // cheap: it has such a label
bool has_newer_labels(const ServiceSpec& spec);                      // which the previous release would refuse
// Its tasks are on the ingress network: it has routes, or publishes a port by the routing mesh.
bool needs_ingress(const ServiceSpec& spec);
// It has routes or published ports. Other services may be meant to run once, such as a migration.
bool is_meant_to_serve(const ServiceSpec& spec);

// The routes, by name. Refused: an unknown key, a malformed value, a route without a host or a port, two routes with
// one host and path, routes of a job or of a service on the network `host`. The text names the label.
Result<std::vector<RouteSpec>> parse_routes(const ServiceSpec& spec);
std::vector<RouteSpec> routes_of(const ServiceSpec& spec);  // none if they are refused

// A host and a path prefix as one text, "shop.example.com/api". Each belongs to one service.
std::vector<std::string> host_paths_of(const RouteSpec& route);
std::vector<std::string> host_paths_of(const ServiceSpec& spec);

std::string key_of(const std::string& service_id, const RouteSpec& route);  // EntryRoute.key

// The names under which a secret or config of a label is looked for, in order: in the service's stack, then as typed.
std::vector<std::string> file_names(const ServiceSpec& spec, const std::string& typed);

// "10.0.0.0/8, ::1" as CIDRs in canonical form.
Result<std::vector<std::string>> parse_addresses(std::string_view text);

}  // namespace skein::route
