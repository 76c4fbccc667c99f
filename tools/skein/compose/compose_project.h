// Reads the files of one compose project into one document, with the files that they include and extend.
//
// Errors: invalid; those of a further file begin with its path.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "tools/skein/compose/compose_dependencies.h"
#include "tools/skein/compose/compose_file.h"

namespace skein::cli {

struct ReadProject {
  YamlValue document;  // in the form of compose_normal.h, after compose_objects.h
  bool is_dockers = true;
  Environment environment;           // with the project's files of variables
  ComposeDependencies dependencies;  // with `is_dockers`; otherwise the services have the conditions
  std::vector<std::string> warnings;
  std::set<std::string> unsupported;
};

Result<ReadProject> read_project(const ComposeSource& source);

}  // namespace skein::cli
