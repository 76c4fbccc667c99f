#include "runtime/build/build_extras.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/text_encoding.h"
#include "runtime/input/json_text.h"

namespace skein::build {
namespace {

std::optional<std::string> bytes_in(const nlohmann::json& value) {
  return value.is_string() ? from_base64(value.get_ref<const std::string&>()) : std::nullopt;
}

bool read_byte_map(const nlohmann::json& from, std::map<std::string, std::string>& into) {
  if (!from.is_object()) return false;
  for (const auto& [key, value] : from.items()) {
    auto bytes = bytes_in(value);
    if (!bytes) return false;
    into[key] = *std::move(bytes);
  }
  return true;
}

}  // namespace

std::string write_extras(const BuildExtras& extras) {
  nlohmann::json out = nlohmann::json::object();
  if (extras.dockerfile) out["Dockerfile"] = base64(*extras.dockerfile);
  for (const auto& [id, secret] : extras.secrets) out["Secrets"][id] = base64(secret);
  for (const auto& [registry, login] : extras.logins) out["Logins"][registry] = base64(login);
  return out.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Result<BuildExtras> read_extras(const std::string& text) {
  const nlohmann::json all = json_or_null(text);
  if (!all.is_object()) return invalid("invalid extras: they are no JSON object");
  BuildExtras extras;
  for (const auto& [key, value] : all.items()) {
    if (key == "Dockerfile") extras.dockerfile = bytes_in(value);
    const bool is_read = (key == "Dockerfile" && extras.dockerfile) ||
                         (key == "Secrets" && read_byte_map(value, extras.secrets)) ||
                         (key == "Logins" && read_byte_map(value, extras.logins));
    if (!is_read) return invalid("invalid extras: cannot read " + key);
  }
  for (const auto& [id, secret] : extras.secrets)
    if (secret.size() > kBuildSecretBytesMax)
      return invalid("secret " + id + " is too large: the limit is " + std::to_string(kBuildSecretBytesMax) + " bytes");
  return extras;
}

}  // namespace skein::build
