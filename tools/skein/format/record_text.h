// Records and events in words: one line an event, for `log tail`, `log show` and `why`. Pure.
#pragma once
#include <string>

#include "events/proto/control.pb.h"
#include "events/proto/record.pb.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// "       7  2026-01-02 12:10:01.082Z  root (uid 0) via docker/28.2.2 (command 3kf9a2x1m0qz)  ServiceCreated  ..."
// `name`: of what the event is about, where the event does not tell.
Printable event_text(const Terminal& console, const Record& record, const Event& event, const std::string& name);
// For a terminal: 80 columns tell what happened to what and by whom:
// "     7 01-02 12:10:01Z ServiceCreated web by root [3kf9a2x1]: image bb:1"
struct EventParties {
  std::string name, by;
};
Printable short_event_text(const Terminal& console, const Record& record, const Event& event, const EventParties& who);
// "root (uid 0) via docker/28.2.2"
std::string who(const Origin& origin);
// A record of a chain of causes, over several lines.
Printable step_text(const Terminal& console, const control::WhyStep& step);
// "2026-01-02 12:10:01.082Z"
std::string time_text(std::int64_t at_ns);

}  // namespace skein::cli
