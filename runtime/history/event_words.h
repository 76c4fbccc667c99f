// Events in words, for the console and `skein`. The sentences of `why` are built from these (why_narrator.h).
// Pure; any thread.
#pragma once
#include <string>

#include "events/proto/record.pb.h"

namespace skein {

// For example "running: started" for a TaskObserved; "" if the type says everything.
std::string what_happened(const Event& event);
// The same for a line that already has the object's name.
std::string what_happened_to(const std::string& name, const Event& event);
// The part of what_happened() for volumes, moves and backups; empty for other events.
std::string volume_event_words(const Event& event);

// For `log report`. `name`: of the object, where the event does not tell.
std::string action_in_report(const Origin& origin, const Event& event);  // as access rules say it: "service update"
std::string object_in_report(const std::string& name, const Event& event);
std::string details_in_report(const std::string& name, const Event& event);

}  // namespace skein
