// Asks for a list and applies --filter to the answer.
//
// A Question has no filters, so this runs the daemon's own (runtime/query) over the answer, which works with daemons of
// every release. Current networks are filtered by the Engine API, because only the daemon knows the labels and the
// users of the node's own networks.
#pragma once
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// `filters`: as filters_json() gives them. The refusals are those of the Engine API.
Result<control::Answer> ask_filtered(Session& session, const control::Question& question, const std::string& filters);

}  // namespace skein::cli
