// BuildExtras: what `skein build` sends to `POST /build` and Docker's classic API has no place for.
//
// It is JSON that precedes the archive in the body; the parameter "extras" has its length. So the secrets are in no URL
// or header, which logs and authorization plugins see. Pure. Errors: Errc::invalid, never with a secret.
#pragma once
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::size_t kBuildSecretBytesMax = std::size_t{500} << 10;  // as BuildKit
inline constexpr std::size_t kBuildExtrasBytesMax = std::size_t{16} << 20;

struct BuildExtras {
  std::optional<std::string> dockerfile;       // its bytes; with it, the client has applied all ignore rules
  std::map<std::string, std::string> secrets;  // by id
  std::map<std::string, std::string> logins;   // values of X-Registry-Auth, by registry
};

std::string write_extras(const BuildExtras& extras);
Result<BuildExtras> read_extras(const std::string& text);

}  // namespace skein::build
