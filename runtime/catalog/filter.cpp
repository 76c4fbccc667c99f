#include "runtime/catalog/filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "runtime/input/pattern.h"

namespace skein::catalog {
namespace {

using nlohmann::json;
using Path = std::vector<std::string>;

constexpr int kDepthMax = 64;
constexpr std::size_t kLengthMax = 8192;
// Less than other requests get: one thread answers all readers, and each byte of a value may visit each instruction.
constexpr std::size_t kFilterStepsMax = 2000;

// Maps with keys that users choose.
bool is_free_map(std::string_view name) {
  static constexpr std::array<std::string_view, 6> kMaps{
      "Meta", "NodeMeta", "ServiceMeta", "TaggedAddresses", "ServiceTaggedAddresses", "Definition"};
  return std::ranges::find(kMaps, name) != kMaps.end();
}

struct Token {
  enum class Kind : unsigned char { end, word, text, mark };
  Kind kind = Kind::end;
  std::string text;
};

Refusal wrong(const std::string& why) {
  return {Errc::invalid, "Failed to create boolean expression evaluator: " + why};
}

// ---- tokens --------------------------------------------------------------------------------------------------------

class Lexer {
 public:
  explicit Lexer(std::string_view rest) : rest_{rest} {}

  Result<std::vector<Token>> run() {
    std::vector<Token> tokens;
    for (skip_blanks(); !rest_.empty(); skip_blanks()) {
      Result<Token> token = next();
      if (!token) return token.refusal();
      tokens.push_back(std::move(*token));
    }
    tokens.push_back({});
    return tokens;
  }

 private:
  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }
  std::string take(std::size_t count) {
    std::string taken{rest_.substr(0, count)};
    rest_.remove_prefix(count);
    return taken;
  }
  Result<Token> next() {
    const char first = rest_.front();
    if (first == '"' || first == '`') return quoted();
    if (rest_.starts_with("==") || rest_.starts_with("!=")) return Token{Token::Kind::mark, take(2)};
    if (std::string_view{"()[]."}.find(first) != std::string_view::npos) return Token{Token::Kind::mark, take(1)};
    const auto end = std::ranges::find_if(
        rest_, [](char c) { return !is_alphanumeric(c) && c != '_' && c != '-' && c != ':' && c != '/'; });
    if (end == rest_.begin()) return wrong("unexpected \"" + std::string{first} + "\"");
    return Token{Token::Kind::word, take(static_cast<std::size_t>(end - rest_.begin()))};
  }
  Result<Token> quoted() {
    const char quote = rest_.front();
    std::string text;
    for (std::size_t i = 1; i < rest_.size(); ++i) {
      if (rest_[i] == quote) {
        rest_.remove_prefix(i + 1);
        return Token{Token::Kind::text, std::move(text)};
      }
      if (quote == '"' && rest_[i] == '\\' && i + 1 < rest_.size()) ++i;
      text += rest_[i];
    }
    return wrong("a quotation mark is missing");
  }
  std::string_view rest_;
};

// ---- values --------------------------------------------------------------------------------------------------------

std::string text_of(const json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

// Whether the value at `path` passes `test`; in lists, one element is enough. A key that a map lacks gives `missing`.
bool any_at(const json& from, std::span<const std::string> path, bool missing,
            const std::function<bool(const json&)>& test) {
  if (path.empty()) return test(from);
  if (from.is_array())
    return std::ranges::any_of(from, [&](const json& one) { return any_at(one, path, missing, test); });
  const auto found = from.is_object() ? from.find(path.front()) : from.end();
  return found == from.end() ? missing : any_at(*found, path.subspan(1), missing, test);
}

bool contains(const json& whole, const std::string& part) {
  if (whole.is_array()) return std::ranges::any_of(whole, [&](const json& one) { return text_of(one) == part; });
  if (whole.is_object()) return whole.contains(part);
  return text_of(whole).find(part) != std::string::npos;
}

bool is_empty(const json& value) {
  return value.is_string() ? value.get_ref<const std::string&>().empty() : value.empty();
}

std::string dotted(std::span<const std::string> path) { return fmt::format("{}", fmt::join(path, ".")); }

// The value at `path` in an element that has every field. Refused: there is no such field.
Result<const json*> field_at(const Path& path, const json& specimen) {
  static const json kText = "";
  const json* at = &specimen;
  for (std::size_t i = 0; i < path.size(); ++i) {
    while (at->is_array() && !at->empty()) at = &at->front();
    if (i > 0 && is_free_map(path[i - 1]) && at->is_object()) {
      at = at->empty() ? &kText : &*at->begin();
      continue;
    }
    const auto found = at->is_object() ? at->find(path[i]) : at->end();
    if (!at->is_object() || found == at->end())
      return wrong("Selector \"" + dotted(std::span{path}.first(i + 1)) + "\" is not valid");
    at = &*found;
  }
  return at;
}

// ---- operators -----------------------------------------------------------------------------------------------------

enum class Operator : unsigned char { equal, in, empty, matches };

std::string name_of(Operator how, bool negated) {
  if (how == Operator::empty) return negated ? "Is Not Empty" : "Is Empty";
  const char* const name = how == Operator::equal ? "Equal" : how == Operator::in ? "In" : "Matches";
  return (negated ? "Not " : "") + std::string{name};
}

// `like`: a value of the field with this name.
bool allows(const json& like, const std::string& name, Operator how) {
  if (like.is_string()) return true;
  if (like.is_array())
    return how == Operator::empty || (how == Operator::in && (like.empty() || !like.front().is_object()));
  if (like.is_object()) return is_free_map(name) && (how == Operator::empty || how == Operator::in);
  return how == Operator::equal;
}

// The text of a number or a truth value, as text_of() writes it. nullopt: it is neither.
std::optional<std::string> coerced(const std::string& value, const json& like) {
  if (like.is_boolean()) {
    static constexpr std::array<std::string_view, 6> kTrue{"1", "t", "T", "true", "TRUE", "True"};
    static constexpr std::array<std::string_view, 6> kFalse{"0", "f", "F", "false", "FALSE", "False"};
    if (std::ranges::find(kTrue, value) != kTrue.end()) return "true";
    return std::ranges::find(kFalse, value) != kFalse.end() ? std::optional<std::string>{"false"} : std::nullopt;
  }
  if (!like.is_number()) return value;
  return parse_number<std::int64_t>(value).transform([](std::int64_t number) { return std::to_string(number); });
}

// ---- expressions ---------------------------------------------------------------------------------------------------

class FilterParser {
 public:
  FilterParser(std::vector<Token> tokens, const json& specimen) : tokens_{std::move(tokens)}, specimen_{specimen} {}

  Result<Filter> whole() {
    Result<Filter> filter = either();
    if (filter && now().kind != Token::Kind::end) return wrong("unexpected \"" + now().text + "\"");
    return filter;
  }

 private:
  struct Field {
    Path path;
    const json* like;  // a value that it can have
  };

  const Token& now() const { return tokens_[at_]; }
  bool is(std::string_view text) const {
    return (now().kind == Token::Kind::word || now().kind == Token::Kind::mark) && now().text == text;
  }
  const std::string& ahead(std::size_t count) const { return tokens_[std::min(at_ + count, tokens_.size() - 1)].text; }
  bool skip(std::string_view text) {
    if (!is(text)) return false;
    ++at_;
    return true;
  }

  Result<Filter> either() {
    std::vector<Filter> terms;
    do {
      Result<Filter> term = both();
      if (!term) return term;
      terms.push_back(std::move(*term));
    } while (skip("or"));
    if (terms.size() == 1) return std::move(terms.front());
    return Filter{[terms = std::move(terms)](const json& one) {
      return std::ranges::any_of(terms, [&](const Filter& term) { return term(one); });
    }};
  }
  Result<Filter> both() {
    std::vector<Filter> terms;
    do {
      Result<Filter> term = single();
      if (!term) return term;
      terms.push_back(std::move(*term));
    } while (skip("and"));
    if (terms.size() == 1) return std::move(terms.front());
    return Filter{[terms = std::move(terms)](const json& one) {
      return std::ranges::all_of(terms, [&](const Filter& term) { return term(one); });
    }};
  }
  Result<Filter> single() {
    if (depth_++ > kDepthMax) return wrong(fmt::format("too many brackets: the limit is {} levels", kDepthMax));
    Result<Filter> filter = bracketed();
    --depth_;
    return filter;
  }
  Result<Filter> bracketed() {
    if (skip("not")) {
      Result<Filter> inner = single();
      if (!inner) return inner;
      return Filter{[a = std::move(*inner)](const json& one) { return !a(one); }};
    }
    if (!skip("(")) return match();
    Result<Filter> inner = either();
    if (inner && !skip(")")) return wrong("a bracket is missing");
    return inner;
  }

  // `value in Selector`, or a selector and its condition.
  Result<Filter> match() {
    const bool says_in = ahead(1) == "in" || (ahead(1) == "not" && ahead(2) == "in");
    if (now().kind == Token::Kind::text || says_in) return value_in();
    const Result<Field> field = selector();
    if (!field) return field.refusal();
    if (skip("is")) {
      const bool negated = skip("not");
      if (!skip("empty")) return wrong("\"empty\" is missing after \"is\"");
      return test(*field, Operator::empty, negated, is_empty);
    }
    if (skip("==")) return compare(*field, false);
    if (skip("!=")) return compare(*field, true);
    const bool negated = skip("not");
    if (skip("contains")) return contain(*field, negated);
    if (skip("matches")) return match_pattern(*field, negated);
    return wrong("unexpected \"" + now().text + "\" after a selector");
  }
  Result<Filter> value_in() {
    const Result<std::string> part = value();
    if (!part) return part.refusal();
    const bool negated = skip("not");
    if (!skip("in")) return wrong("\"in\" is missing after \"" + *part + "\"");
    const Result<Field> field = selector();
    if (!field) return field.refusal();
    return test(*field, Operator::in, negated, [part = *part](const json& whole) { return contains(whole, part); });
  }
  Result<Filter> compare(const Field& field, bool negated) {
    const Result<std::string> other = value();
    if (!other) return other.refusal();
    const std::optional<std::string> text = coerced(*other, *field.like);
    if (!text) return wrong("Failed to coerce value \"" + *other + "\" for selector \"" + dotted(field.path) + "\"");
    return test(field, Operator::equal, negated, [text = *text](const json& one) { return text_of(one) == text; });
  }
  Result<Filter> contain(const Field& field, bool negated) {
    const Result<std::string> part = value();
    if (!part) return part.refusal();
    return test(field, Operator::in, negated, [part = *part](const json& whole) { return contains(whole, part); });
  }
  Result<Filter> match_pattern(const Field& field, bool negated) {
    const Result<std::string> pattern = value();
    if (!pattern) return pattern.refusal();
    auto compiled = Pattern::compile(*pattern, patterns_);
    if (!compiled)
      return wrong("Failed to compile regular expression \"" + *pattern + "\": " + compiled.refusal().text);
    if (patterns_.steps > kFilterStepsMax)
      return wrong(fmt::format("its regular expressions may compile to at most {} instructions", kFilterStepsMax));
    return test(field, Operator::matches, negated,
                [compiled = std::move(*compiled)](const json& one) { return compiled.found_in(text_of(one)); });
  }
  static Result<Filter> test(const Field& field, Operator how, bool negated, std::function<bool(const json&)> holds) {
    if (!allows(*field.like, field.path.back(), how))
      return wrong("Invalid match operator \"" + name_of(how, negated) + "\" for selector \"" + dotted(field.path) +
                   "\"");
    return Filter{[path = field.path, negated, holds = std::move(holds)](const json& element) {
      return any_at(element, path, negated, [&](const json& one) { return holds(one) != negated; });
    }};
  }

  Result<std::string> value() {
    if (now().kind != Token::Kind::text && now().kind != Token::Kind::word) return wrong("a value is missing");
    return tokens_[at_++].text;
  }
  Result<Field> selector() {
    if (now().kind != Token::Kind::word) return wrong("a selector is missing");
    Path path{tokens_[at_++].text};
    while (is(".") || is("[")) {
      const bool in_brackets = tokens_[at_++].text == "[";
      Result<std::string> key = value();
      if (!key) return key.refusal();
      path.push_back(std::move(*key));
      if (in_brackets && !skip("]")) return wrong("a bracket is missing after \"" + path.back() + "\"");
    }
    const Result<const json*> like = field_at(path, specimen_);
    if (!like) return like.refusal();
    return Field{std::move(path), *like};
  }

  const std::vector<Token> tokens_;
  const json& specimen_;
  std::size_t at_ = 0;
  int depth_ = 0;
  PatternBudget patterns_;
};

}  // namespace

Result<Filter> parse_filter(const std::string& expression, const json& specimen) {
  if (expression.size() > kLengthMax) return wrong(fmt::format("it is too long: the limit is {} bytes", kLengthMax));
  Result<std::vector<Token>> tokens = Lexer{expression}.run();
  if (!tokens) return tokens.refusal();
  return FilterParser{std::move(*tokens), specimen}.whole();
}

}  // namespace skein::catalog
