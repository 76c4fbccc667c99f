// StatusLine: one line on a terminal that the next one replaces, and that is erased in the end.
//
// Writes nothing if there is no terminal. Threads: one at a time.
#pragma once
#include <cstddef>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

class StatusLine {
 public:
  static StatusLine on_out(Terminal& console) { return {console.out, console.terminal, console.width}; }
  static StatusLine on_err(Terminal& console) { return {console.err, console.err_terminal, console.err_width}; }
  ~StatusLine() { clear(); }
  StatusLine(const StatusLine&) = delete;
  StatusLine& operator=(const StatusLine&) = delete;

  void show(const Printable& text);
  void clear();  // before other output on the same terminal
  bool is_shown() const { return shown_; }

 private:
  StatusLine(Output& to, bool terminal, std::size_t width) : to_{to}, terminal_{terminal}, width_{width} {}

  Output& to_;
  const bool terminal_;
  const std::size_t width_;  // 0: unknown
  bool shown_ = false;
};

}  // namespace skein::cli
