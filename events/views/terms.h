// Terms: hashes of the values for which the log can be searched. Each segment of the log has a list of the terms that
// occur in it (events/store/lmdb/segment_store.h), and a search reads only segments with the right terms. Two values
// may have the same hash, so a segment that is read may have no match.
//
// Pure; any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "events/views/view.h"

namespace skein {

using Term32 = std::uint32_t;

// Ids can be searched by a prefix of at least this length.
inline constexpr std::size_t kIdPrefix = 4;

// `key` is a filter of `skein log tail`, `value` what an event or its record has there. The keys that end with "*",
// such as "id*", stand for the first kIdPrefix characters of an id.
Term32 term_of(std::string_view key, std::string_view value);
Term32 type_term(int event_kind);  // Event::body_case()
Term32 aggregate_term(Aggregate kind);

// Matches if each group has at least one term that occurs.
using TermQuery = std::vector<std::vector<Term32>>;

bool may_match(const std::function<bool(Term32)>& occurs, const TermQuery& query);

}  // namespace skein
