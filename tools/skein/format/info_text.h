// What `skein info` prints: docker's layout of the engine's /info, and of the log what docker has no words for.
// Pure. Source: docker/cli cli/command/system/info.go.
#pragma once
#include <string>

#include "events/proto/control.pb.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/format/printable.h"

namespace skein::cli {

Printable info_text(const Json& info, const control::NodeStateReply& state);
Printable version_text(const Json& version, const std::string& api_version);

}  // namespace skein::cli
