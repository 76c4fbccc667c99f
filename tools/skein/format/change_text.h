// Differences between specs in words, for `diff`, `service history` and plans.
#pragma once
#include <string>

#include "events/proto/changes.pb.h"
#include "tools/skein/format/listing.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// Each object with its fields, under their authors if the report has any. Lines are not cut.
void print_changes(Terminal& console, const ChangeReport& report);

// One row for each version of a service. `names_max`: of the fields in a row.
Listing version_rows(const ChangeReport& history, std::size_t names_max);

// A line of `log tail` with the names of the changed fields at its end. On a terminal, the line is cut before them.
Printable with_changed_fields(const Terminal& console, const Printable& line, const std::string& fields);

}  // namespace skein::cli
