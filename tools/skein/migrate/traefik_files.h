// Reads the configuration files of a Traefik service, in YAML or TOML, as options like those of its flags and labels.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "tools/skein/migrate/traefik_setup.h"

namespace skein::cli {

using FileContents = std::map<std::string, std::string>;  // by path

// The file at `path` in the service's tasks, or the files below it; none: there is no such path.
using ReadTaskFiles = std::function<Result<FileContents>(const std::string& path)>;

TraefikFiles traefik_files_of(const Json& service, const ReadTaskFiles& read);

}  // namespace skein::cli
