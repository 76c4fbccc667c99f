// Words and variables in the instructions of a Dockerfile. Pure.
//
// Source: buildkit frontend/dockerfile/shell/lex.go. Errors: Errc::invalid.
#pragma once
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/glob.h"

namespace skein::build {

using Variables = std::map<std::string, std::string>;

Variables variables_of(const std::vector<std::string>& env);  // "name=value" each

inline constexpr std::size_t kWordBytesMax = 131'071;  // Linux: the longest variable of a process
inline constexpr std::size_t kInsertedBytesMax = std::size_t{8} << 20;
inline constexpr std::size_t kWordMatchStepsMax = 20'000'000;

// Expands the words of one build, or of the changes of one request. A word may grow to kWordBytesMax; the values that
// replace variables in all words together may have kInsertedBytesMax.
class WordExpander {
 public:
  explicit WordExpander(char escape = '\\') : escape_{escape} {}
  // Removes quotes and escapes, and replaces $x, ${x}; ${x:-y}, ${x:+y}, ${x:?y} and their forms without a colon;
  // ${x#p}, ${x%p}, ${x/p/y} and their forms with two signs.
  Result<std::string> expand(const std::string& text, const Variables& variables);
  // The same for a here-document, in which quotes are ordinary characters, and the escape is always a backslash.
  Result<std::string> expand_document(const std::string& text, const Variables& variables);
  // Counts a value that is copied from a variable.
  Result<void> count_inserted(const std::string& value);
  char escape() const { return escape_; }
  GlobMatcher& matcher() { return matcher_; }

 private:
  char escape_;
  std::size_t inserted_ = 0;
  GlobMatcher matcher_{kWordMatchStepsMax};
};

// Splits at blanks that are neither quoted nor escaped; quotes and escapes are kept.
std::vector<std::string> split_words(const std::string& text, char escape);
// Parses "a=b c='d e'", or the old form "a b c"; quotes are kept. `keyword` is used in the error text.
Result<std::vector<std::pair<std::string, std::string>>> name_values(const std::string& keyword,
                                                                     const std::string& text, char escape);
// Parses ["a","b"]; false: the text does not have this form.
bool read_list(const std::string& text, std::vector<std::string>& into);

std::string joined(const std::vector<std::string>& words);  // separated by blanks

}  // namespace skein::build
