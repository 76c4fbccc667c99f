#include "runtime/build/build_words.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "runtime/input/json_text.h"

namespace skein::build {
namespace {

constexpr int kDepthMax = 50;  // variables in default values of variables

bool is_blank(char c) { return c == ' ' || c == '\t'; }
bool is_name(char c) { return is_alphanumeric(c) || c == '_'; }

// ${value#pattern}, or with `sign` '%' at the end; `longest` for two signs.
std::string without_match(const std::string& value, const Glob& glob, char sign, bool longest, GlobMatcher& matcher) {
  if (sign == '#') {
    const std::vector<std::size_t>& ends = matcher.ends(glob, value);
    return ends.empty() ? value : value.substr(longest ? ends.back() : ends.front());
  }
  std::size_t kept = value.size();
  for (std::size_t at = 0;; at += character_bytes(std::string_view{value}.substr(at))) {
    const bool matches = matcher.matches(glob, std::string_view{value}.substr(at));
    if (matches) kept = at;
    if (at == value.size() || (matches && longest)) return value.substr(0, kept);
  }
}

// ${value/pattern/by}. It stops early if the result is too long for a word.
std::string with_replaced(std::string_view value, const Glob& glob, const std::string& by, bool all,
                          GlobMatcher& matcher) {
  std::string out;
  bool follows_match = false;
  while (out.size() <= kWordBytesMax + by.size()) {
    const std::vector<std::size_t>& ends = matcher.ends(glob, value);
    const std::size_t length = ends.empty() ? 0 : ends.back();
    if (!ends.empty() && (length > 0 || !follows_match)) {
      out += by;
      value.remove_prefix(length);
      if (!all) break;
    }
    follows_match = length > 0;
    if (value.empty()) break;
    if (follows_match) continue;
    out += value.substr(0, character_bytes(value));
    value.remove_prefix(character_bytes(value));
  }
  return out.append(value);
}

class Expansion {
 public:
  Expansion(std::string_view text, const Variables& variables, WordExpander& expander, bool has_quotes)
      : rest_{text},
        variables_{variables},
        expander_{expander},
        escape_{has_quotes ? expander.escape() : '\\'},
        has_quotes_{has_quotes},
        bytes_max_{has_quotes ? std::max(kWordBytesMax, text.size()) : kWordBytesMax + text.size()} {}

  // Up to the end of the text, or up to `stop`, which is taken too. Patterns and their replacements keep their
  // escapes.
  Result<std::string> take_until(char stop, bool keeps_escapes, int depth) {
    if (depth > kDepthMax) return invalid("variables are nested too deep: the limit is " + std::to_string(kDepthMax));
    std::string out;
    bool is_quoted = false;
    while (!rest_.empty()) {
      const char c = take();
      if (stop != 0 && c == stop && !is_quoted) return out;
      if (c == '"' && has_quotes_) {
        is_quoted = !is_quoted;
      } else if (c == escape_) {
        take_escaped(is_quoted, keeps_escapes, out);
      } else if (c == '$' || (c == '\'' && has_quotes_ && !is_quoted)) {
        auto part = c == '$' ? take_variable(depth) : take_single_quoted();
        if (!part) return part;
        out += *part;
      } else {
        out += c;
      }
      if (out.size() > bytes_max_)
        return invalid("a word is too long with its variables: the limit is " + std::to_string(kWordBytesMax) +
                       " bytes");
    }
    if (stop != 0) return invalid(std::string{"syntax error: missing '"} + stop + "'");
    if (is_quoted) return invalid("unexpected end of statement while looking for matching double-quote");
    return out;
  }

 private:
  char take() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }
  bool take_if(char c) {
    const bool is_next = rest_.starts_with(c);
    if (is_next) rest_.remove_prefix(1);
    return is_next;
  }
  Result<std::string> take_single_quoted() {
    const std::size_t end = rest_.find('\'');
    if (end == std::string::npos) return invalid("unexpected end of statement while looking for matching single-quote");
    std::string text{rest_.substr(0, end)};
    rest_.remove_prefix(end + 1);
    return text;
  }
  // Within double quotes, a backslash is removed only before a character that has a special meaning.
  void take_escaped(bool is_quoted, bool keeps_escapes, std::string& out) {
    if (rest_.empty()) return;
    const char next = take();
    if (keeps_escapes)
      out += '\\';
    else if (is_quoted && next != '"' && next != '$' && next != escape_)
      out += escape_;
    out += next;
  }
  // As in a shell, a number and each of some signs is a whole name.
  std::string take_name() {
    std::string name;
    if (!rest_.empty() && std::string_view{"@*#?-$!"}.find(rest_.front()) != std::string_view::npos) return {take()};
    const bool is_number = !rest_.empty() && is_digit(rest_.front());
    while (!rest_.empty() && (is_number ? is_digit(rest_.front()) : is_name(rest_.front()))) name += take();
    return name;
  }
  Result<std::string> value_of(const std::string& name) {
    const auto found = variables_.find(name);
    if (found == variables_.end()) return std::string{};
    if (auto counted = expander_.count_inserted(found->second); !counted) return counted.refusal();
    return found->second;
  }
  Result<std::string> take_variable(int depth) {
    const bool is_braced = take_if('{');
    const std::string name = take_name();
    if (!is_braced) return name.empty() ? Result<std::string>{"$"} : value_of(name);
    if (rest_.empty()) return invalid("syntax error: missing '}'");
    if (name.empty()) return invalid("syntax error: bad substitution");
    if (take_if('}')) return value_of(name);
    const bool colon = take_if(':');
    const char sign = rest_.empty() ? '}' : take();
    if (sign == '-' || sign == '+' || sign == '?') return take_default(name, sign, colon, depth);
    if (!colon && (sign == '#' || sign == '%' || sign == '/')) return take_edit(name, sign, depth);
    return invalid(std::string{"unsupported modifier ("} + (colon ? ":" : "") + sign + ") in substitution");
  }
  Result<std::string> take_default(const std::string& name, char sign, bool colon, int depth) {
    auto word = take_until('}', false, depth + 1);
    if (!word) return word;
    const auto found = variables_.find(name);
    const bool is_set = found != variables_.end() && !(colon && found->second.empty());
    if (sign == '+') return is_set ? *word : std::string{};
    if (is_set) return value_of(name);
    if (sign == '-') return word;
    const char* why = found == variables_.end() ? "is not allowed to be unset" : "is not allowed to be empty";
    return invalid(name + ": " + (word->empty() ? why : *word));
  }
  Result<std::string> take_edit(const std::string& name, char sign, int depth) {
    const bool is_doubled = take_if(sign);
    auto pattern = take_until(sign == '/' ? '/' : '}', true, depth + 1);
    if (!pattern) return pattern;
    auto by = sign == '/' ? take_until('}', true, depth + 1) : std::string{};
    if (!by) return by;
    auto value = value_of(name);
    if (!value) return value;
    const auto glob = Glob::parse(*pattern, Glob::Syntax::text);
    if (!glob) return glob.refusal();
    GlobMatcher& matcher = expander_.matcher();
    std::string out = sign == '/' ? with_replaced(*value, *glob, *by, is_doubled, matcher)
                                  : without_match(*value, *glob, sign, is_doubled, matcher);
    if (auto fine = matcher.check(); !fine) return fine.refusal();
    if (auto counted = sign == '/' ? expander_.count_inserted(out) : Result<void>{}; !counted) return counted.refusal();
    return out;
  }

  std::string_view rest_;
  const Variables& variables_;
  WordExpander& expander_;
  const char escape_;
  const bool has_quotes_;
  const std::size_t bytes_max_;
};

}  // namespace

Variables variables_of(const std::vector<std::string>& env) {
  Variables out;
  for (const std::string& entry : env) {
    const std::size_t equals = std::min(entry.find('='), entry.size());
    out[entry.substr(0, equals)] = entry.substr(std::min(equals + 1, entry.size()));
  }
  return out;
}

Result<std::string> WordExpander::expand(const std::string& text, const Variables& variables) {
  return Expansion{text, variables, *this, true}.take_until(0, false, 0);
}

Result<std::string> WordExpander::expand_document(const std::string& text, const Variables& variables) {
  return Expansion{text, variables, *this, false}.take_until(0, false, 0);
}

Result<void> WordExpander::count_inserted(const std::string& value) {
  inserted_ += value.size();
  if (inserted_ <= kInsertedBytesMax) return {};
  return invalid("variables insert too much text: the limit is " + std::to_string(kInsertedBytesMax) + " bytes in all");
}

std::vector<std::string> split_words(const std::string& text, char escape) {
  std::vector<std::string> words;
  std::string word;
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == escape && quote != '\'' && i + 1 < text.size()) {
      word += c;
      word += text[++i];
      continue;
    }
    if (quote == 0 && is_blank(c)) {
      if (!word.empty()) words.push_back(std::exchange(word, {}));
      continue;
    }
    if (quote == 0 ? (c == '"' || c == '\'') : c == quote) quote = quote == 0 ? c : '\0';
    word += c;
  }
  if (!word.empty()) words.push_back(word);
  return words;
}

Result<std::vector<std::pair<std::string, std::string>>> name_values(const std::string& keyword,
                                                                     const std::string& text, char escape) {
  std::vector<std::pair<std::string, std::string>> out;
  const std::vector<std::string> words = split_words(text, escape);
  if (!words.empty() && words.front().find('=') == std::string::npos) {
    if (words.size() < 2) return invalid(keyword + " must have two arguments");
    const std::size_t value = text.find_first_not_of(" \t", text.find(words.front()) + words.front().size());
    out.emplace_back(words.front(), text.substr(value));
    return out;
  }
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    if (equals == std::string::npos)
      return invalid("Syntax error - can't find = in \"" + word + "\". Must be of the form: name=value");
    if (equals == 0) return invalid(keyword + " names can not be blank");
    const bool is_quoted_whole = word.starts_with('"') && word.find('"', 1) > equals;  // "a=b c"
    if (is_quoted_whole)
      out.emplace_back(word.substr(1, equals - 1), '"' + word.substr(equals + 1));
    else
      out.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  return out;
}

bool read_list(const std::string& text, std::vector<std::string>& into) {
  const auto list = json_or_null(text);
  if (!list.is_array()) return false;
  for (const auto& each : list)
    if (!each.is_string()) return false;
  into = list.get<std::vector<std::string>>();
  return true;
}

std::string joined(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) out += (out.empty() ? "" : " ") + word;
  return out;
}

}  // namespace skein::build
