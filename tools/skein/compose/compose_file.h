// Loads compose files as one document (docs/dev/design/skein-cli.md#compose-files).
//
// If Docker's schemas accept the files, the result is what `docker stack config` prints for them, except for the order
// of keys. Others are read by the Compose Specification.
// Errors: invalid, in the docker client's words where it has some.
#pragma once
#include <iosfwd>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {

struct ComposeSource {
  std::vector<std::string> paths;  // "-" stands for `input`
  std::istream& input;
  Environment environment;
  bool interpolate = true;
  std::vector<std::string> env_files = {};  // none: .env beside the first file
  std::vector<std::string> profiles = {};   // none: those of COMPOSE_PROFILES
  std::string name = {};                    // of the stack; empty: the files name it
};

struct ComposeFile {
  YamlValue document;
  std::vector<std::string> warnings;     // options that are accepted, but have another effect
  std::vector<std::string> unsupported;  // keys that a swarm does not support; sorted
  std::vector<std::string> inactive;     // services that were left out, because none of their profiles is active
  std::string name;                      // of the stack; may be empty
};

Result<ComposeFile> load_compose(const ComposeSource& source);
// Without the values that secrets and configs have from variables.
YamlValue printable(YamlValue document);

}  // namespace skein::cli
