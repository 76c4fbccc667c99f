// Finds the parts of the log that a search has to read, by the terms in the segment store. Any thread; blocks.
#pragma once
#include <vector>

#include "actors/ports/gateway.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

// As Gateway::where. Segments that are not stored, and the records after the last segment, may match every query.
Result<std::vector<LogRange>> ranges_that_may_match(const SegmentStore& segments, const TermQuery& query,
                                                    LogIndex from);

}  // namespace skein
