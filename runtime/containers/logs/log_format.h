// LogFormat: one line of a container's log, and the joining of partial lines. A line has conmon's format ("time stream
// F|P text") or that of Docker's json-file driver; one file may have both. Pure.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/containers/container_directory.h"

namespace skein {

struct LogPiece {
  bool error_stream = false;
  bool full = true;  // F: ends with a newline; P: more of the same line follows
  WallTime at;
  std::string text;  // without newline
};

// `line` without its newline; nothing if it has neither format.
std::optional<LogPiece> parse_log_line(std::string_view line);
// The time of a line of JSON that ends with it, without parsing the rest.
std::optional<WallTime> time_at_line_end(std::string_view line);

// Appends one line of Docker's json-file format. `attrs`: a JSON object, or empty. Bytes that are not UTF-8 become
// U+FFFD, as with Docker.
void append_json_line(const LogPiece& piece, std::string_view attrs, std::string& out);
void append_conmon_line(const LogPiece& piece, std::string& out);

class LineJoiner {
 public:
  static constexpr std::size_t kTextMax = 1 << 20;
  // A whole line, once there is one. It has the time of its first piece.
  std::optional<LogLine> add(const LogPiece& piece);
  // What has begun and never ended, stream by stream.
  std::optional<LogLine> rest();

 private:
  std::array<std::optional<LogLine>, 2> begun_;
};

}  // namespace skein
