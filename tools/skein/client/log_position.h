// Converts moments and command ids, as users type them, to positions in the log. Asks the daemon for tags and for
// single records: about twenty to find a time among a million.
#pragma once
#include <cstdint>
#include <string>

#include "events/proto/control.pb.h"
#include "events/proto/record.pb.h"
#include "runtime/event_stream/moment.h"
#include "tools/skein/session.h"

namespace skein::cli {

// As parse_moment(), and the name of a tag gives its index. invalid: none of these.
Result<Moment> moment_typed(Session& session, const std::string& typed, Bound bound);
// The same with Bound::at, for requests. It has an index or a time, which daemons of all releases understand.
Result<control::Moment> state_moment(Session& session, const std::string& typed);
// The record of a command, with all its events, by its id or a unique prefix of at least 4 characters.
// invalid: the log has no such command, or several.
Result<Record> command_record(Session& session, const std::string& typed);

std::uint64_t oldest_index(const control::NodeStateReply& state);  // of the records that the log keeps
// The first record with a time of at least `time`; if there is none, the one after the last.
Result<LogIndex> first_record_since(Session& session, WallTime time);
// The first record that `--from` includes, and the one after the last that `--to` includes.
Result<LogIndex> first_index_typed(Session& session, const std::string& typed);
Result<LogIndex> end_index_typed(Session& session, const std::string& typed);
// An index or an RFC 3339 time, for the parameters of /skein/v2/log.
Result<std::string> moment_for_stream(Session& session, const std::string& typed, Bound bound);
// Parses a moment; for an index or a tag, returns the time of its record. invalid: not a moment.
Result<WallTime> time_typed(Session& session, const std::string& typed, Bound bound = Bound::from);
// Returns "&since=1700000000.000000000&until=..." for the engine API; `until` may be in the future.
Result<std::string> time_range(Session& session, const TimeRange& typed);

}  // namespace skein::cli
