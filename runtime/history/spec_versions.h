// What single records changed in specs: all versions of a service, or the updates in chosen records.
//
// Both fold the log's events onto a stored state, so they also work for records of earlier releases. Each
// ObjectChange.by is the index of its record. Threads: blocks the caller's.
#pragma once
#include "runtime/history/spec_events.h"

namespace skein {

// Oldest first. A service that exists at `since`, or where the log begins, starts with a version that is KEPT. Reads
// the parts of the log that have a version. Errors: not_found (no such service), invalid (ambiguous; no such moment).
Result<ChangeReport> service_versions(const SpecReader& reader, const control::ServiceHistoryRequest& request);

// Without authors. Reads one state for each group of records that are near each other, and the records between them.
// Errors: invalid (too many records), not_found (an index is not in the log).
Result<ChangeReport> changed_fields(const SpecReader& reader, const control::ChangedFieldsRequest& request);
bool is_spec_update(const Event& event);                      // whose fields are worth naming
std::string changed_field_words(const ObjectChange& update);  // "image, env[MODE]", or "nothing"

}  // namespace skein
