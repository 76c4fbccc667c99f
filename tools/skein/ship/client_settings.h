// The settings of Kafka's and NATS' clients: lines "name=value" of --client-config. '#' begins a comment.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

using ClientSettings = std::vector<std::pair<std::string, std::string>>;

// Empty path: no settings. Errors: invalid, naming the file and the line, but never a value: it may be a password.
Result<ClientSettings> read_client_settings(const std::string& path);

}  // namespace skein::cli
