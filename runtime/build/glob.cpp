#include "runtime/build/glob.h"

#include <algorithm>
#include <optional>

namespace skein::build {
namespace {

constexpr std::size_t kStepsOfMatch = 8;  // what a call costs besides its positions

// The bytes of the character as one number: for UTF-8, these have the order of the code points.
char32_t first_character(std::string_view text) {
  char32_t value = 0;
  for (const char c : text.substr(0, character_bytes(text))) value = value << 8U | static_cast<unsigned char>(c);
  return value;
}

std::optional<char32_t> take_class_member(std::string_view& rest) {
  if (rest.empty() || rest.front() == '-' || rest.front() == ']') return std::nullopt;
  if (rest.front() == '\\') rest.remove_prefix(1);
  if (rest.empty()) return std::nullopt;
  const char32_t member = first_character(rest);
  rest.remove_prefix(character_bytes(rest));
  return member;
}

}  // namespace

std::size_t character_bytes(std::string_view text) {
  std::size_t size = 1;
  if (static_cast<unsigned char>(text.front()) < 0xC0U) return size;
  while (size < 4 && size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) ++size;
  return size;
}

bool has_wildcards(std::string_view pattern) {
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] == '*' || pattern[at] == '?' || pattern[at] == '[') return true;
    if (pattern[at] == '\\') ++at;
  }
  return false;
}

void Glob::add_literal(char c) {
  if (tokens_.empty() || tokens_.back().kind != Token::Kind::literal) tokens_.emplace_back();
  tokens_.back().text += c;
}

// `rest` follows the star. Docker takes "**.txt" for all paths with that ending, if it is the whole pattern.
void Glob::add_star(std::string_view& rest, Syntax syntax) {
  Token::Kind kind = syntax == Syntax::text ? Token::Kind::anything : Token::Kind::within_name;
  if (syntax == Syntax::tree && rest.starts_with('*')) {
    rest.remove_prefix(1);
    const bool is_ending = tokens_.empty() && !rest.starts_with('/') && !has_wildcards(rest);
    if (rest.starts_with('/')) rest.remove_prefix(1);
    kind = rest.empty() || is_ending ? Token::Kind::anything : Token::Kind::folders;
  }
  tokens_.push_back({kind});
}

// `rest` follows the opening bracket.
bool Glob::add_class(std::string_view& rest) {
  Token token{Token::Kind::one_of};
  token.negated = rest.starts_with('^');
  if (token.negated) rest.remove_prefix(1);
  while (token.ranges.empty() || !rest.starts_with(']')) {
    const auto low = take_class_member(rest);
    auto high = low;
    if (low && rest.starts_with('-')) {
      rest.remove_prefix(1);
      high = take_class_member(rest);
    }
    if (!low || !high) return false;
    token.ranges.emplace_back(*low, *high);
  }
  rest.remove_prefix(1);
  tokens_.push_back(std::move(token));
  return true;
}

Result<Glob> Glob::parse(std::string_view pattern, Syntax syntax) {
  Glob glob;
  for (std::string_view rest = pattern; !rest.empty();) {
    const char c = rest.front();
    rest.remove_prefix(1);
    bool is_valid = true;
    if (c == '*') {
      glob.add_star(rest, syntax);
    } else if (c == '?') {
      glob.tokens_.push_back({syntax == Syntax::text ? Token::Kind::one : Token::Kind::one_of, {}, {}, true});
    } else if (c == '[' && syntax != Syntax::text) {
      is_valid = glob.add_class(rest);
    } else if (c != '\\') {
      glob.add_literal(c);
    } else if (is_valid = !rest.empty(); is_valid) {
      glob.add_literal(rest.front());
      rest.remove_prefix(1);
    }
    if (!is_valid) return invalid("syntax error in pattern " + std::string{pattern});
  }
  return glob;
}

std::string_view Glob::prefix() const { return tokens_.empty() ? std::string_view{} : tokens_.front().text; }

void GlobMatcher::advance_one(const Glob::Token& token, std::string_view text, std::size_t at) {
  const std::string_view rest = text.substr(at);
  steps_ += 1 + token.ranges.size() + std::min(token.text.size(), rest.size()) / 16;
  if (rest.empty()) return;
  if (token.kind == Glob::Token::Kind::literal) {
    if (rest.starts_with(token.text)) next_.push_back(at + token.text.size());
    return;
  }
  const char32_t c = first_character(rest);
  const bool is_listed = std::any_of(token.ranges.begin(), token.ranges.end(),
                                     [c](const auto& range) { return range.first <= c && c <= range.second; });
  if (token.kind == Glob::Token::Kind::one || (c != '/' && is_listed != token.negated))
    next_.push_back(at + character_bytes(rest));
}

void GlobMatcher::advance(const Glob::Token& token, std::string_view text) {
  using Kind = Glob::Token::Kind;
  if (token.kind == Kind::literal || token.kind == Kind::one || token.kind == Kind::one_of) {
    for (const std::size_t at : now_)
      if (steps_ <= steps_max_) advance_one(token, text, at);
    return;
  }
  auto start = now_.begin();
  bool is_reached = false;
  for (std::size_t at = *start;; at += character_bytes(text.substr(at))) {
    ++steps_;
    bool starts = false;
    for (; start != now_.end() && *start <= at; ++start) starts = true;
    const bool follows_slash = at > 0 && text[at - 1] == '/';
    if (token.kind == Kind::folders)
      is_reached = starts || follows_slash;
    else
      is_reached = starts || (is_reached && (token.kind == Kind::anything || !follows_slash));
    if (is_reached) next_.push_back(at);
    if (at == text.size()) return;
  }
}

const std::vector<std::size_t>& GlobMatcher::ends(const Glob& glob, std::string_view text) {
  steps_ += kStepsOfMatch;
  now_.assign(1, 0);
  for (const Glob::Token& token : glob.tokens_) {
    if (now_.empty() || steps_ > steps_max_) break;
    next_.clear();
    advance(token, text);
    now_.swap(next_);
  }
  if (steps_ > steps_max_) now_.clear();
  return now_;
}

bool GlobMatcher::matches(const Glob& glob, std::string_view text) {
  const std::vector<std::size_t>& found = ends(glob, text);
  return !found.empty() && found.back() == text.size();
}

Result<void> GlobMatcher::check() const {
  if (steps_ <= steps_max_) return {};
  return invalid("patterns take too long to match: the limit is " + std::to_string(steps_max_) + " steps");
}

}  // namespace skein::build
