// Sends a build to the daemon, for `skein build` and `skein stack deploy --build`.
//
// The context is packed while it is sent, without what the ignore rules exclude. The Dockerfile, the secrets and the
// logins precede it (runtime/build/build_extras.h).
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct BuildOrder {
  std::string context;                         // a folder, a URL, or the address of a Git repository
  std::string dockerfile;                      // a path; "-": standard input; empty: "Dockerfile" in the context
  std::optional<std::string> dockerfile_text;  // instead of a file
  std::vector<std::string> tags, cache_from, hosts;
  std::map<std::string, std::string> arguments, labels, secrets;
  std::string target, platform, network;
  bool no_cache = false, pull = false;
  bool quiet = false;  // the steps are shown only if the build fails
};

bool is_remote_context(const std::string& context);
// Returns the image's id.
Result<std::string> send_build(Session& session, const BuildOrder& order);

}  // namespace skein::cli
