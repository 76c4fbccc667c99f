// Glob: patterns with wildcards, for sources of COPY, for ignore rules, and for "${name%pattern}". Pure.
//
// Matching does not recurse or backtrack: it follows all possible positions in the text at once. A GlobMatcher has a
// limit for all its work together. Source: Go's filepath.Match, moby/patternmatcher. Errors: Errc::invalid.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

class Glob {
 public:
  enum class Syntax : unsigned char {
    path,  // "*", "?" and "[a-z]", none of which matches a slash
    tree,  // also "**", for any number of folders
    text,  // "*" and "?", which match any characters
  };
  static Result<Glob> parse(std::string_view pattern, Syntax syntax);

  // The text with which each match begins.
  std::string_view prefix() const;

 private:
  friend class GlobMatcher;
  struct Token {
    enum class Kind : unsigned char { literal, one, one_of, within_name, anything, folders };
    Kind kind = Kind::literal;
    std::string text{};
    std::vector<std::pair<char32_t, char32_t>> ranges{};  // of one_of, which never matches a slash
    bool negated = false;
  };
  Glob() = default;
  void add_literal(char c);
  void add_star(std::string_view& rest, Syntax syntax);
  bool add_class(std::string_view& rest);

  std::vector<Token> tokens_;
};

bool has_wildcards(std::string_view pattern);

inline constexpr std::size_t kPathMatchStepsMax = 2'000'000'000;  // for the paths of one build

class GlobMatcher {
 public:
  explicit GlobMatcher(std::size_t steps_max = kPathMatchStepsMax) : steps_max_{steps_max} {}

  // The lengths of all prefixes of `text` that match, ascending; valid until the next call. Empty past the limit.
  const std::vector<std::size_t>& ends(const Glob& glob, std::string_view text);
  bool matches(const Glob& glob, std::string_view text);
  void count_steps(std::size_t steps) { steps_ += steps; }  // of other work on patterns
  // Refused: the limit was reached, so the results are not valid.
  Result<void> check() const;

 private:
  void advance(const Glob::Token& token, std::string_view text);
  void advance_one(const Glob::Token& token, std::string_view text, std::size_t at);

  std::size_t steps_max_;
  std::size_t steps_ = 0;
  std::vector<std::size_t> now_, next_;
};

// The number of bytes of the UTF-8 character with which `text` begins; at least 1. REQUIRES a text.
std::size_t character_bytes(std::string_view text);

}  // namespace skein::build
