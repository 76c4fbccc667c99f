// Usage: help texts, and error messages for an invalid command line: the mistake, how the command is used, and where to
// find more.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/skein/format/terminal.h"

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace skein::cli {

struct Session;

// Call it before any command is added, because commands inherit the formatter.
void set_help_style(CLI::App& app);
void add_help_command(CLI::App& app, Session& session);  // help [COMMAND]

std::string path_of(const CLI::App& command);  // "skein service rm"
// "missing argument: IMAGE", then the usage line.
Printable with_usage(const CLI::App& command, const Printable& what);
// For a command that passes on further arguments: an error if one of `needed` is missing; nullopt: all are there.
std::optional<Printable> fault_in_words(const CLI::App& command, const std::vector<const char*>& needed);
// The exit code: 0 after help, 1 for a command that does not exist, 125 for flags and arguments.
int report(const CLI::App& app, const CLI::ParseError& error, Terminal& console);

}  // namespace skein::cli
