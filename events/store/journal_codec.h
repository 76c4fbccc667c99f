// How a group lies in the journal, before sealing: payloads, consecutive records as in LMDB, and a hard state.
//
//   count of records (4); its highest bit is set if there are payloads
//   if so: their count (4) | for each: size (4), the Payload
//   for each record: size (4), head and canonical bytes (lmdb_codec.h) | the hard state, or nothing
//
// Encoding CHECKs that the records may follow `last` (append_rules.h); decoding verifies that they do. Pure; any
// thread.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "events/store/event_log.h"

namespace skein {

void encode_group(const AppendGroup& group, LogPosition last, std::string& out);  // REQUIRES nothing else in the group
std::optional<AppendGroup> decode_group(const LogPosition& last, std::string_view bytes);

}  // namespace skein
