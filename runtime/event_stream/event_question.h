// The query and headers of a request to /skein/v2/log.
//
//   from, to     a record's index, a time (RFC 3339, Unix seconds), an age ("10m") or a tag; both are inclusive
//   after        a position (log_line.h) after which to begin. Browsers send it in the header Last-Event-ID
//   last         only the newest N of the selected events
//   follow       wait for new events
//   filter       key=value, repeated (event_filters.h)
//   strict       refuse filters that match nothing (runtime/history/filter_check.h)
//   heartbeat    seconds without output after which a bookmark is sent; one is also sent when a follower begins, and at
//                the end of an answer
//   format       json, sse, cloudevents. "Accept: text/event-stream" selects sse
// Pure; any thread.
#pragma once
#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/event_stream/line_batch.h"
#include "runtime/event_stream/log_line.h"
#include "runtime/history/record_filter.h"
#include "runtime/http/message.h"

namespace skein {

struct StreamQuestion {
  RecordFilter filter;
  std::optional<Moment> from{}, to{};
  EventPosition after{};
  std::optional<std::uint64_t> last{};
  bool follow = false;
  std::chrono::seconds heartbeat{0};  // 0: none
  LineFormat format = LineFormat::json;
  std::vector<std::string> checked_filters{};  // all of them with `strict`, else none
};
// invalid: a parameter is unknown or has an invalid value. `cluster` has the tags.
Result<StreamQuestion> read_stream_question(const Request& request, WallTime now,
                                            const Cluster& cluster = Cluster::default_instance());

}  // namespace skein
