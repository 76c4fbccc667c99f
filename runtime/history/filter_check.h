// Refuses filters of the log (record_filter.h) that can match nothing, because an empty answer would be taken for
// "nothing has happened". The skein client always checks. Streams check only on request: programs may wait for a name,
// or use the kinds of a later release. Errors: invalid, with a suggestion if there is one. Any thread.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"

namespace skein {

std::vector<std::string> event_types();    // of all events, for example "TaskObserved"
std::vector<std::string> command_kinds();  // "CreateService" ...

// What no log can match: an unknown key, type, kind or aggregate, an empty name, types of other aggregates. Pure.
Result<void> check_filter_forms(const std::vector<std::string>& filters);
// Whether check_filters() would look for the value in the log: an object, command, person, program or reason.
bool names_something(const std::string& filter);
// The forms, and that the log or the state has each such name. Blocks while the log is searched, or until `gone`.
Result<void> check_filters(Gateway& gateway, const std::vector<std::string>& filters,
                           const std::function<bool()>& gone);

}  // namespace skein
