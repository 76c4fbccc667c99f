// A line of CSV (RFC 4180) that is safe to open in a spreadsheet, whatever its fields contain. Pure.
//
// Every field is quoted. Control characters and line breaks are escaped as on a terminal, so a row is one line. An
// apostrophe is put before what a spreadsheet would take for a formula: = + - @ or their full-width forms, at the start
// of a field, and after a semicolon, which is the separator in many locales.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/format/printable.h"

namespace skein::cli {

Printable csv_line(const std::vector<std::string>& fields);  // with CR LF

}  // namespace skein::cli
