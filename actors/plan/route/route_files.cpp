#include "actors/plan/route/route_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_file.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

constexpr std::size_t kUserLineBytesMax = 300;
constexpr std::size_t kBcryptBytes = 60;
// The proxy computes a hash for each request, and serves no other request on that thread meanwhile.
constexpr unsigned kBcryptCostMax = 10;
constexpr unsigned kShaRoundsMax = 100'000;

// Empty: the proxy can use it.
std::string_view fault_of_hash(std::string_view hash) {
  constexpr std::string_view kRounds = "rounds=";
  const auto is = [hash](std::string_view scheme) { return hash.starts_with(scheme); };
  const bool is_bcrypt = (is("$2a$") || is("$2b$") || is("$2y$")) && hash.size() == kBcryptBytes;
  const bool is_crypt = (is("$1$") || is("$5$") || is("$6$")) && std::ranges::count(hash, '$') >= 3;
  if (!is_alphanumeric_or(hash, "./$=") || (!is_bcrypt && !is_crypt))
    return "the password must be a hash by bcrypt or SHA-crypt; \"htpasswd -B\" and \"openssl passwd -6\" make one";
  if (is_bcrypt && leading_number(hash.substr(4), ~0U) > kBcryptCostMax) return "the cost of bcrypt must be 10 at most";
  if (hash.substr(3).starts_with(kRounds) && leading_number(hash.substr(3 + kRounds.size()), ~0U) > kShaRoundsMax)
    return "the hash must have 100000 rounds at most";
  return {};
}

}  // namespace

std::vector<RouteFile> route_files(const ServiceSpec& spec, const RouteSpec& route) {
  std::vector<RouteFile> files;
  const auto add = [&](RouteFile::Use use, const char* key, const std::string& typed) {
    if (!typed.empty()) files.push_back({use, route::label_of(route, key), route::file_names(spec, typed)});
  };
  add(RouteFile::Use::passwords, "passwords", route.passwords());
  add(RouteFile::Use::certificate, "certificate", route.certificate());
  add(RouteFile::Use::page, "maintenance-page", route.maintenance_page());
  return files;
}

std::vector<RouteFile> route_files(const ServiceSpec& spec) {
  std::vector<RouteFile> files;
  for (const RouteSpec& route : route::routes_of(spec))
    for (RouteFile& file : route_files(spec, route)) files.push_back(std::move(file));
  return files;
}

Result<std::vector<RouteUser>> parse_route_users(std::string_view content) {
  const Result<std::string> text = decoded_text(content);
  if (!text) return Refusal{Errc::invalid, "it is not a text"};
  std::vector<RouteUser> users;
  std::set<std::string> names;
  for (std::size_t at = 0, number = 1; at < text->size(); ++number) {
    const std::size_t end = std::min(text->find('\n', at), text->size());
    const std::string line = trimmed(std::string_view{*text}.substr(at, end - at));
    at = end + 1;
    if (line.empty() || line.front() == '#') continue;
    const auto wrong = [&](std::string_view why) {
      return Refusal{Errc::invalid, fmt::format("line {}: {}", number, why)};
    };
    const std::size_t colon = line.find(':');
    if (colon == line.npos || line.size() > kUserLineBytesMax)
      return wrong("expected NAME:HASH, as htpasswd writes it");
    RouteUser& user = users.emplace_back();
    user.set_name(line.substr(0, colon));
    user.set_hash(line.substr(colon + 1));
    if (user.name().empty() || !is_alphanumeric_or(user.name(), "-._@+"))
      return wrong("a name consists of letters, digits and - . _ @ +");
    if (!names.insert(user.name()).second) return wrong("an earlier line has the same name");
    if (const std::string_view fault = fault_of_hash(user.hash()); !fault.empty()) return wrong(fault);
    if (users.size() > kRouteUsersMax) return wrong(fmt::format("a route has at most {} users", kRouteUsersMax));
  }
  if (users.empty()) return Refusal{Errc::invalid, "it has no line NAME:HASH"};
  return users;
}

Result<void> check_route_file(RouteFile::Use use, std::string_view content) {
  if (use == RouteFile::Use::page && content.size() > kRoutePageBytesMax)
    return Refusal{Errc::invalid, fmt::format("a page has at most {} bytes", kRoutePageBytesMax)};
  if (use != RouteFile::Use::passwords) return {};
  const Result<std::vector<RouteUser>> users = parse_route_users(content);
  return users ? Result<void>{} : users.refusal();
}

}  // namespace skein::plan
