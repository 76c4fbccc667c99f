// Terminal: where the CLI writes and what it may assume of it: colours and width for a terminal, plain text for a pipe.
// Handed in, as is the time, so that tests see exactly what a user would.
#pragma once
#include <chrono>
#include <concepts>
#include <functional>
#include <iosfwd>
#include <string>
#include <string_view>

#include "events/base/clock.h"
#include "tools/skein/format/printable.h"

namespace skein::cli {

enum class Style : unsigned char { plain, good, busy, bad, faint, strong };

// One of the program's streams. A std::string given to it is foreign text and comes out escaped (printable.h).
class Output {
 public:
  Output(std::ostream& to) : to_{&to} {}  // NOLINT(google-explicit-constructor)
  Output& operator<<(const Printable& text);
  Output& operator<<(std::integral auto number) { return *this << Printable::as_it_is(std::to_string(number)); }
  Output& operator<<(char own);
  Output& operator<<(std::ostream& (*manipulator)(std::ostream&));  // std::endl, std::flush
  Output& as_it_is(std::string_view bytes);                         // as Printable::as_it_is
  Output& flush();
  explicit operator bool() const;  // false: nobody reads it any more

 private:
  std::ostream* to_;
};

struct Terminal {
  std::istream& in;
  Output out;
  Output err;
  bool terminal = false;      // `out` is one
  bool colours = false;       // a terminal, and neither NO_COLOR nor TERM=dumb
  std::size_t width = 0;      // columns; 0: lines are not cut
  bool err_terminal = false;  // `err` is one that can erase lines
  std::size_t err_width = 0;
  std::function<WallTime()> now;
  std::function<void(std::chrono::milliseconds)> pause;
  std::function<std::string(const std::string&)> environment;  // a variable's value; empty: not set
};

// Of this process. Lives for ever.
Terminal& process_terminal();

Printable dressed(const Terminal& console, Style style, const Printable& text);
// Code points, as good as columns for what clusters hold.
std::size_t width_of(std::string_view text);
// With an ellipsis where it was longer.
std::string shortened(const std::string& text, std::size_t columns);
Printable cut_to(std::size_t columns, const Printable& text);  // 0: not cut
// Cut to the terminal's width.
Printable cut(const Terminal& console, const Printable& text);

}  // namespace skein::cli
