// Reads a line from the terminal; passwords and other secrets without echo.
#pragma once
#include <string>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

std::string read_line(Terminal& console, const Printable& question);
// Reads a line without showing it on the terminal.
std::string read_hidden_line(Terminal& console, const Printable& question);

}  // namespace skein::cli
