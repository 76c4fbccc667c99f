// The id of a shipped event, its short form, and the division of events into batches. Pure; any thread.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/ship/event_sink.h"

namespace skein::cli {

// "<position>-<start of the digest>". The digest covers the whole log up to the event's record, so the id is the same
// on all managers, and differs between clusters and between the histories before and after a restore.
std::string shipped_id(const EventLine& event);

// The event with an empty `event`, and the size of the whole line in `omitted_bytes`.
EventLine without_details(const EventLine& event);

// The events among `lines`, in order, in batches of limited size. A large event is a batch by itself, so that a
// destination that refuses it does not get other events twice.
std::vector<EventLines> shipped_batches(const EventLines& lines);

}  // namespace skein::cli
