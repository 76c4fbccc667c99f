// `skein rehearse --fail`: copies the state, asks the nodes for their images, and reports what each failure would do
// (actors/rehearsal/outage_rehearsal.h). It needs no root and changes nothing.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/session.h"

namespace skein::cli {

// Returns the exit code: kFailed also if something would stay down.
int rehearse_failures(Session& session, const ReadFlags& flags, const std::vector<std::string>& words);

}  // namespace skein::cli
