// Credentials: what `login` keeps and pulls send: docker's own config.json (DOCKER_CONFIG, else ~/.docker), so that one
// login serves both clients.
//
// Is: the "auths" of that file, in the clear as docker writes them without a store, mode 0600; reading from a
// credential helper (credsStore, credHelpers). Is not: writing to helpers. Errors: fault for the file.
// Source: docker/cli cli/config.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// "localhost:5000/app" -> "localhost:5000"; Docker Hub's is "https://index.docker.io/v1/".
std::string registry_of(const std::string& image);
// "app" -> "docker.io/library/app", as pulls end by saying.
std::string full_reference(const std::string& name);
// The value of X-Registry-Auth for an image; "" when nothing is known of its registry.
std::string registry_auth_for(const Terminal& console, const std::string& image);

// The context of Docker's client that DOCKER_CONTEXT or that file selects; "" for the default one.
std::string docker_context(const Terminal& console);

Result<void> keep_login(const Terminal& console, const std::string& registry, const std::string& user,
                        const std::string& password);
// False: there was none.
Result<bool> forget_login(const Terminal& console, const std::string& registry);

}  // namespace skein::cli
