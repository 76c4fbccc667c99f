// Route files: the secrets and configs that routes name, and their formats. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proto/routes.pb.h"
#include "events/proto/types.pb.h"
#include "events/views/aggregates.h"

namespace skein::plan {

inline constexpr std::size_t kRouteUsersMax = 1000;
inline constexpr std::size_t kRoutePageBytesMax = 12'000;  // the proxy sends it from one buffer

struct RouteFile {
  enum class Use : unsigned char { passwords, certificate, page };
  Use use = Use::passwords;
  std::string label;               // that names it
  std::vector<std::string> names;  // the first that exists is meant

  Aggregate kind() const { return use == Use::page ? Aggregate::config : Aggregate::secret; }
};

std::vector<RouteFile> route_files(const ServiceSpec& spec, const RouteSpec& route);
std::vector<RouteFile> route_files(const ServiceSpec& spec);

// Lines "name:hash", as htpasswd writes them. Refusals name the line, but nothing of its content.
Result<std::vector<RouteUser>> parse_route_users(std::string_view content);
// Certificates are checked where they are taken into use.
Result<void> check_route_file(RouteFile::Use use, std::string_view content);

}  // namespace skein::plan
