// Printable: text that can be printed to a terminal safely: the program's own text, and foreign text with its control
// characters escaped.
//
// Foreign text comes from others: names, labels, commands, messages of containers, nodes, daemons and registries. It
// must not clear the screen or look like a line of this program. So control characters, line breaks and marks of
// writing direction are printed as "\n", "\x1b", "\u202e". String literals are the program's own and are not changed;
// every std::string counts as foreign. Pure.
#pragma once
#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

namespace skein::cli {

class Printable {
 public:
  Printable() = default;
  Printable(const char* own) : text_{own} {}         // NOLINT(google-explicit-constructor)
  Printable(const std::string& foreign);             // NOLINT(google-explicit-constructor)
  Printable(std::string_view foreign);               // NOLINT(google-explicit-constructor)
  static Printable lines(std::string_view foreign);  // keeps line breaks and tabs, for the content of a file
  static Printable json(const std::string& dumped);  // uses JSON's escapes, so it remains the same JSON
  // For output that programs read, and containers' output. The rule foreign-text in tests/tidy lists the callers.
  static Printable as_it_is(std::string bytes);

  const std::string& text() const { return text_; }
  bool empty() const { return text_.empty(); }
  Printable& operator+=(const Printable& more) { return text_ += more.text_, *this; }
  friend Printable operator+(Printable a, const Printable& b) { return a += b, a; }
  auto operator<=>(const Printable&) const = default;

 private:
  std::string text_;
};

namespace printing {

inline const std::string& argument(const Printable& own) { return own.text(); }
inline const char* argument(const char* own) { return own; }
inline std::string argument(const std::string& foreign) { return Printable{foreign}.text(); }
inline std::string argument(std::string_view foreign) { return Printable{foreign}.text(); }
template <class Number>
requires std::is_arithmetic_v<Number> Number argument(Number number) { return number; }

}  // namespace printing

// Like fmt::format; arguments with foreign text are escaped.
template <class... Arguments>
Printable printable(fmt::format_string<Arguments...> form, const Arguments&... arguments) {
  // fmt 10 takes no temporaries as arguments.
  const auto format = [&form](const auto&... named) { return fmt::vformat(form, fmt::make_format_args(named...)); };
  return Printable::as_it_is(format(printing::argument(arguments)...));
}

}  // namespace skein::cli

template <>
struct fmt::formatter<skein::cli::Printable> : fmt::formatter<std::string_view> {
  auto format(const skein::cli::Printable& text, fmt::format_context& context) const {
    return fmt::formatter<std::string_view>::format(text.text(), context);
  }
};
