// Log events as lines of the stream /skein/v2/log, and positions in that stream. The schema: log_schema.h.
//
//   {"schema":2,"position":"7.1","index":7,"term":1,"time":"…Z","digest":"…","principal":"root (uid 0)","via":"…",
//    "origin_node":"…","command":"…","kind":"CreateService","cause":0,"type":"ServiceCreated","aggregate":"service",
//    "id":"…","event":{…}}
//
// Fields that can be filtered have the name of the filter. `event` is protobuf's JSON with the field names of the
// .proto files: only fields that are set, enums by name, 64-bit numbers as text (jq and JavaScript would round them),
// bytes as base64. It contains digests of payloads, never payloads. Pure; any thread.
#pragma once
#include <compare>
#include <cstdint>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/record.pb.h"
#include "events/views/view.h"

namespace skein {

inline constexpr int kLineSchema = 2;

// A position after an event: "7.2" is after the second event of record 7, "7.0" before its first.
struct EventPosition {
  std::uint64_t index = 0;
  std::uint32_t event = 0;
  bool operator==(const EventPosition&) const = default;
  bool operator<(const EventPosition& other) const {
    return index != other.index ? index < other.index : event < other.event;
  }
};
std::string to_text(EventPosition position);
// "7" stands for the end of that record: "8.0". invalid: not a position.
Result<EventPosition> parse_position(const std::string& text);

// Both without a newline. `event`: 0 is the record's first.
std::string log_line(const Record& record, int event);
// A line that states the position of a stream: every event before `position` was sent or did not match.
struct Bookmark {
  EventPosition position;
  WallTime now;
  const Record* before = nullptr;  // the last record before the position; its index and digest identify the log
};
std::string bookmark_line(const Bookmark& bookmark);
std::string cloud_bookmark(const Bookmark& bookmark, const std::string& source);
// A CloudEvent (version 1.0, JSON) whose data is the line of `event`. `source`: a URI of the cluster.
std::string cloud_event(const Record& record, int event, const std::string& line, const std::string& source);

}  // namespace skein
