// `stack deploy --build`: builds the images of the services that have the key "build".
//
// Each image also gets its short id as a tag, and the services get that name, so that their specs say which build runs.
#pragma once
#include <set>
#include <string>

#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct StackBuilds {
  std::string stack;
  std::string first_file;  // contexts are relative to its folder
  bool quiet = false;
};

// Puts the new names into the document, and returns them.
Result<std::set<std::string>> build_stack_images(Session& session, const StackBuilds& builds, YamlValue& document);

}  // namespace skein::cli
