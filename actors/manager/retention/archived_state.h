// The states in an archive of the log (docs/dev/design/archive.md): snapshots without hidden values and commands.
// Any thread.
#pragma once
#include <string>

#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

// A serialised Snapshot. Values are hidden if the setting values.hide is on in `state` or in `now`, with the key that
// `log` has, so they look as in the archived records.
std::string state_for_archive(const View& state, const Cluster& now, const std::string& key_payload,
                              const EventLog& log);

// Equal for states that differ only in the values that can be hidden or erased, and in their commands.
std::string digest_without_values(Snapshot state);

}  // namespace skein
