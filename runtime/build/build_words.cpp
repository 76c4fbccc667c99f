#include "runtime/build/build_words.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "runtime/input/json_text.h"

namespace skein::build {
namespace {

constexpr int kDepthMax = 50;  // variables in default values of variables

bool is_blank(char c) { return c == ' ' || c == '\t'; }
bool is_name(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

class Expansion {
 public:
  Expansion(std::string_view text, const Variables& variables, WordExpander& expander, int depth)
      : text_{text}, variables_{variables}, expander_{expander}, escape_{expander.escape()}, depth_{depth} {}

  Result<std::string> run() {
    if (depth_ > kDepthMax) return invalid("variables are nested too deep: the limit is " + std::to_string(kDepthMax));
    while (at_ < text_.size()) {
      if (auto done = take(); !done) return done.refusal();
      if (out_.size() > std::max(kWordBytesMax, text_.size()))
        return invalid("a word is too long with its variables: the limit is " + std::to_string(kWordBytesMax) +
                       " bytes");
    }
    return std::move(out_);
  }

 private:
  Result<void> take() {
    const char c = text_[at_];
    if (c == '\'' && quote_ != '"') return take_single_quoted();
    if (c == '"') {
      quote_ = quote_ == '"' ? '\0' : '"';
      ++at_;
      return {};
    }
    if (c == escape_ && at_ + 1 < text_.size()) return take_escaped();
    if (c == '$') return take_variable();
    out_ += c;
    ++at_;
    return {};
  }
  Result<void> take_single_quoted() {
    const std::size_t end = text_.find('\'', at_ + 1);
    if (end == std::string::npos) return invalid("unexpected end of statement while looking for matching single-quote");
    out_ += text_.substr(at_ + 1, end - at_ - 1);
    at_ = end + 1;
    return {};
  }
  // Within double quotes, a backslash is removed only before a character that has a special meaning.
  Result<void> take_escaped() {
    const char next = text_[at_ + 1];
    if (quote_ == '"' && next != '"' && next != '$' && next != escape_) out_ += escape_;
    out_ += next;
    at_ += 2;
    return {};
  }
  Result<void> take_variable() {
    ++at_;
    if (at_ < text_.size() && text_[at_] == '{') return take_braced();
    const std::size_t from = at_;
    while (at_ < text_.size() && is_name(text_[at_])) ++at_;
    if (at_ == from) {
      out_ += '$';
      return {};
    }
    return put_value(std::string{text_.substr(from, at_ - from)});
  }
  Result<void> put_value(const std::string& name) {
    const auto found = variables_.find(name);
    if (found == variables_.end()) return {};
    out_ += found->second;
    return expander_.count_inserted(found->second);
  }

  // "{name:-word}"; the word may contain braces.
  Result<void> take_braced() {
    const std::size_t from = ++at_;
    for (int depth = 1; at_ < text_.size() && depth > 0; ++at_)
      depth += text_[at_] == '{' ? 1 : text_[at_] == '}' ? -1 : 0;
    if (text_[at_ - 1] != '}') return invalid("syntax error: missing '}'");
    const std::string_view inside = text_.substr(from, at_ - 1 - from);
    std::size_t name_end = 0;
    while (name_end < inside.size() && is_name(inside[name_end])) ++name_end;
    if (name_end == 0) return invalid("syntax error: bad substitution");
    return put(std::string{inside.substr(0, name_end)}, inside.substr(name_end));
  }
  Result<void> put(const std::string& name, std::string_view modifier) {
    const auto found = variables_.find(name);
    const bool colon = modifier.starts_with(':');
    if (colon) modifier.remove_prefix(1);
    const bool is_set = found != variables_.end() && !(colon && found->second.empty());
    if (modifier.empty() && !colon) return put_value(name);
    const char kind = modifier.empty() ? '\0' : modifier.front();
    const auto word =
        Expansion{modifier.substr(std::min<std::size_t>(1, modifier.size())), variables_, expander_, depth_ + 1}.run();
    if (!word) return word.refusal();
    if (kind != '-' && kind != '+' && kind != '?')
      return invalid("unsupported modifier (" + std::string{modifier.substr(0, 1)} + ") in substitution");
    if (is_set && kind != '+') return put_value(name);
    if (kind == '?') return invalid(name + ": " + (word->empty() ? "is not allowed to be unset" : *word));
    if (is_set || kind == '-') out_ += *word;
    return {};
  }

  const std::string_view text_;
  const Variables& variables_;
  WordExpander& expander_;
  const char escape_;
  const int depth_;
  std::size_t at_ = 0;
  char quote_ = 0;
  std::string out_;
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
  return Expansion{text, variables, *this, 0}.run();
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
