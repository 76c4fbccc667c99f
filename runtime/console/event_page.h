// EventPage: the last events before a moment, for scrolling back through the log.
//
// Pure, except for the gateway; blocks. Threads: any.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/api/json/json_out.h"

namespace skein {

struct EventQuestion {
  std::vector<std::string> filters;  // in the syntax of `skein log tail` (runtime/history/record_filter.h)
  LogIndex before;                   // only records before this one; 0: all
  std::size_t records_max = 100;
  Gateway* for_fields = nullptr;  // unfiltered, to name the fields that updates have changed; null: they are not named
};

// {"records": newest first, "next": `before` of the next page; 0: there is none}. One call reads a limited number of
// records, so a page may have fewer records than requested, or none, and still have a next page.
Result<Json> event_page(Gateway& gateway, const EventQuestion& question);

// Names of the objects in a record's events, by id.
using EventNames = std::map<std::string, std::string, std::less<>>;
void add_names(const Record& record, const View& view, EventNames& names);
// A record whose events are also described in words.
Json record_to_json(const Record& record, const EventNames& names);

}  // namespace skein
