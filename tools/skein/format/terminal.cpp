#include "tools/skein/format/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <thread>

namespace skein::cli {
namespace {

constexpr std::string_view kEllipsis = "…";

const char* code_of(Style style) {
  switch (style) {
    case Style::plain:
      return "";
    case Style::good:
      return "\x1b[32m";
    case Style::busy:
      return "\x1b[33m";
    case Style::bad:
      return "\x1b[31m";
    case Style::faint:
      return "\x1b[2m";
    case Style::strong:
      return "\x1b[1m";
  }
  return "";
}

std::string environment(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value ? value : "";
}

WallTime now() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::nanoseconds>(since_epoch).count()};
}

std::size_t terminal_width(int fd) {
  winsize size{};
  return ::ioctl(fd, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

bool continues(char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; }

}  // namespace

Terminal& process_terminal() {
  static const bool terminal = ::isatty(STDOUT_FILENO) == 1;
  static const bool dumb = environment("TERM") == "dumb";
  static Terminal console{.in = std::cin,
                          .out = std::cout,
                          .err = std::cerr,
                          .terminal = terminal,
                          .colours = terminal && environment("NO_COLOR").empty() && !dumb,
                          .width = terminal_width(STDOUT_FILENO),
                          .err_terminal = !dumb && ::isatty(STDERR_FILENO) == 1,
                          .err_width = terminal_width(STDERR_FILENO),
                          .now = now,
                          .pause = [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); },
                          .environment = environment};
  return console;
}

Output& Output::operator<<(const Printable& text) { return as_it_is(text.text()); }

Output& Output::operator<<(char own) { return *to_ << own, *this; }

Output& Output::operator<<(std::ostream& (*manipulator)(std::ostream&)) { return *to_ << manipulator, *this; }

Output& Output::as_it_is(std::string_view bytes) { return *to_ << bytes, *this; }

Output& Output::flush() { return to_->flush(), *this; }

Output::operator bool() const { return to_->good(); }

Printable dressed(const Terminal& console, Style style, const Printable& text) {
  if (!console.colours || style == Style::plain || text.empty()) return text;
  return code_of(style) + text + "\x1b[0m";
}

std::size_t width_of(std::string_view text) {
  std::size_t width = 0;
  for (const char c : text)
    if (!continues(c)) ++width;
  return width;
}

std::string shortened(const std::string& text, std::size_t columns) {
  if (width_of(text) <= columns) return text;
  std::size_t bytes = 0;
  for (std::size_t width = 0; bytes < text.size(); ++bytes)
    if (!continues(text[bytes]) && width++ == columns - 1) break;
  return text.substr(0, bytes) + std::string{kEllipsis};
}

Printable cut_to(std::size_t columns, const Printable& text) {
  return columns == 0 ? text : Printable::as_it_is(shortened(text.text(), columns));
}

Printable cut(const Terminal& console, const Printable& text) { return cut_to(console.width, text); }

}  // namespace skein::cli
