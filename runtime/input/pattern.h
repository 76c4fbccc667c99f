// Pattern: a regular expression that a user wrote, in Go's syntax. It is compiled once, by RE2, within fixed limits of
// time and memory. Matching does not recurse, and takes time in proportion to the text.
//
// Copies share the compiled form. Any thread.
#pragma once
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace skein {

inline constexpr std::size_t kPatternBytesMax = 4096;
inline constexpr std::size_t kPatternMemoryMax = std::size_t{128} << 10;
// For all patterns of one request together.
inline constexpr std::size_t kPatternsBytesMax = 8192;
inline constexpr std::size_t kPatternsStepsMax = 20'000;  // instructions of the compiled forms

// What the patterns of one request have taken so far. Patterns without special characters take nothing.
struct PatternBudget {
  std::size_t bytes = 0;
  std::size_t steps = 0;
};

class Pattern {
 public:
  // Refused (invalid): no valid expression, or past a limit, which the text names.
  static Result<Pattern> compile(std::string_view text);
  static Result<Pattern> compile(std::string_view text, PatternBudget& budget);
  // The same, but a text that is no valid expression gives a pattern that is found nowhere, as in Docker's filters.
  static Result<Pattern> compile_or_nothing(std::string_view text, PatternBudget& budget);

  bool found_in(std::string_view text) const;

 private:
  Pattern() = default;

  std::string literal_;  // the whole pattern, if there is no expression_
  std::shared_ptr<const re2::RE2> expression_;
};

}  // namespace skein
