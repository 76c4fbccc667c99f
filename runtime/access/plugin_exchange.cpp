#include "runtime/access/plugin_exchange.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"

namespace skein {
namespace {

constexpr std::string_view kCertificateSuffix = " (TLS certificate)";  // of a principal (runtime/http/tls_tunnel.cpp)

// "content-type" -> "Content-Type", as Go's servers name headers.
std::string go_header_name(std::string_view name) {
  std::string out = lower_case(name);
  for (std::size_t i = 0; i < out.size(); ++i)
    if ((i == 0 || out[i - 1] == '-') && is_lower(out[i])) out[i] = static_cast<char>(out[i] - 'a' + 'A');
  return out;
}

nlohmann::json told_headers(const Headers& headers) {
  constexpr std::array<std::string_view, 5> kUntold{"Authorization", "X-Registry-Auth", "X-Registry-Config", "Host",
                                                    "Transfer-Encoding"};
  nlohmann::json out = nlohmann::json::object();
  for (const auto& [given, value] : headers)
    if (const std::string name = go_header_name(given); std::ranges::find(kUntold, name) == kUntold.end())
      out[name] = value;
  return out;
}

std::string told_uri(const Target& target) {
  std::string uri;
  for (const std::string& segment : target.segments) uri += "/" + percent_encode(segment, "$&+,:;=@!'()*");
  const std::size_t query = std::min(target.text.find('?'), target.text.size());
  return (uri.empty() ? "/" : uri) + target.text.substr(query);
}

}  // namespace

bool has_credentials(const Request& request) {
  const std::vector<std::string>& segments = request.target.segments;
  return !segments.empty() && segments.size() <= 2 && segments.back() == "auth";  // with or without a version
}

bool says_json(const std::string& content_type) {
  const std::string essence = lower_case(std::string_view{content_type}.substr(0, content_type.find(';')));
  return essence.substr(0, essence.find_last_not_of(" \t") + 1) == "application/json";
}

nlohmann::json told_of(const Request& request, const std::string& body) {
  nlohmann::json told{{"RequestMethod", request.method},
                      {"RequestUri", told_uri(request.target)},
                      {"RequestHeaders", told_headers(request.headers)}};
  if (request.peer.certified) {
    told["User"] = request.peer.principal.substr(0, request.peer.principal.rfind(kCertificateSuffix));
    told["UserAuthNMethod"] = "TLS";
  }
  if (!body.empty()) told["RequestBody"] = base64(body);
  return told;
}

void add_answer(const Response& response, nlohmann::json& told) {
  Headers headers{{"Content-Type", response.content_type}};
  for (const auto& [name, value] : response.headers) headers.emplace(name, value);
  told["ResponseStatusCode"] = response.upgrade ? 101 : response.status;
  told["ResponseHeaders"] = told_headers(headers);
  const bool whole = !response.stream && !response.upgrade && response.body.size() <= kToldBodyMax;
  if (whole && !response.body.empty() && says_json(response.content_type)) told["ResponseBody"] = base64(response.body);
}

}  // namespace skein
