// Resolves what the objects of a compose file take from outside it: paths, files of variables, the environment.
//
// Documents are in the form of compose_normal.h. Errors: invalid.
#pragma once
#include <filesystem>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/compose/compose_variables.h"

namespace skein::cli {

// In a secret or config with `environment`: the value of that variable, if it is set. It must not be printed.
inline constexpr const char* kValueOfVariable = "environment.value";

struct ComposeProject {
  std::filesystem::path folder;
  Environment environment;  // with the project's files of variables
  Environment of_process;
  ComposeSyntax syntax = ComposeSyntax::docker;  // of variables, and of an `env_file` that is only a path
  bool is_dockers = true;                        // Docker's schemas accept all its files

  std::string path_of(const std::string& typed) const;
};

Result<void> make_paths_absolute(const ComposeProject& project, YamlValue& document);
// Reads `env_file`, `label_file` and the variables of secrets and configs, and gives external objects their names.
Result<void> complete_objects(const ComposeProject& project, YamlValue& document, std::vector<std::string>& warnings);

// Of a secret or config after complete_objects(). Empty if a driver provides it.
Result<std::string> content_of_file(const YamlValue& described);

}  // namespace skein::cli
