#include "runtime/images/registry/registry_auth.h"

#include <array>
#include <cctype>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "runtime/images/json_read.h"

namespace skein {
namespace images {
namespace {

void skip(std::string_view& text, std::string_view what) {
  const std::size_t n = text.find_first_not_of(what);
  text.remove_prefix(n == std::string_view::npos ? text.size() : n);
}

std::string take_token(std::string_view& text) {
  const std::size_t end = std::min(text.find_first_of(" \t,="), text.size());
  std::string token{text.substr(0, end)};
  text.remove_prefix(end);
  return token;
}

std::string take_quoted(std::string_view& text) {
  std::string value;
  text.remove_prefix(1);
  while (!text.empty() && text.front() != '"') {
    if (text.front() == '\\' && text.size() > 1) text.remove_prefix(1);
    value += text.front();
    text.remove_prefix(1);
  }
  if (!text.empty()) text.remove_prefix(1);
  return value;
}

}  // namespace

std::string Challenge::at(const std::string& key) const {
  const auto found = parameters.find(key);
  return found == parameters.end() ? std::string{} : found->second;
}

std::optional<Challenge> parse_challenge(std::string_view header) {
  skip(header, " \t");
  Challenge challenge;
  challenge.scheme = lower_case(take_token(header));
  if (challenge.scheme.empty()) return std::nullopt;
  for (;;) {
    skip(header, " \t,");
    const std::string key = lower_case(take_token(header));
    if (key.empty()) return challenge;
    skip(header, " \t");
    if (header.empty() || header.front() != '=') return challenge;
    header.remove_prefix(1);
    skip(header, " \t");
    challenge.parameters[key] = header.starts_with('"') ? take_quoted(header) : take_token(header);
  }
}

std::string basic_authorization(const RegistryCredentials& credentials) {
  if (credentials.username.empty()) return {};
  return "Basic " + base64(credentials.username + ":" + credentials.password);
}

}  // namespace images

Result<RegistryCredentials> parse_registry_auth(const std::string& header) {
  if (header.empty()) return RegistryCredentials{};
  const Refusal invalid{Errc::invalid, "invalid X-Registry-Auth header: not base64url-encoded JSON"};
  const auto text = from_base64url(header);
  if (!text) return invalid;
  JsonFault fault;
  const auto read = read_json(*text, {}, &fault);
  if (fault.kind == JsonFault::Kind::limit)
    return Refusal{Errc::invalid, "invalid X-Registry-Auth header: " + read.refusal().text};
  if (!read) return invalid;
  const nlohmann::json& from = *read;
  if (from.is_null()) return RegistryCredentials{};
  if (!from.is_object()) return invalid;
  RegistryCredentials credentials{images::text_at(from, "username"), images::text_at(from, "password"),
                                  images::text_at(from, "identitytoken"), images::text_at(from, "registrytoken"),
                                  images::text_at(from, "serveraddress")};
  const auto pair = from_base64url(images::text_at(from, "auth"));  // "user:password", of old clients
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (credentials.username.empty() && colon != std::string::npos) {
    credentials.username = pair->substr(0, colon);
    credentials.password = pair->substr(colon + 1);
  }
  return credentials;
}

}  // namespace skein
