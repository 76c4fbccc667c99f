// Splits a template into tokens.
#include <algorithm>
#include <cctype>
#include <charconv>
#include <string_view>

#include "events/base/text_encoding.h"
#include "runtime/template/template_tree.h"

namespace skein::go_template {
namespace {

constexpr std::string_view kSpaces = " \t\r\n";

bool is_space(char c) { return kSpaces.find(c) != std::string_view::npos; }
bool is_in_word(unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.' || c >= 0x80; }

class Lexer {
 public:
  explicit Lexer(std::string_view text) : rest_{text} {}

  Result<std::vector<Token>> run() {
    while (!rest_.empty()) {
      std::string text{take(rest_.find("{{"))};
      const bool is_action = skip("{{");
      if (rest_.size() > 1 && rest_[0] == '-' && is_space(rest_[1])) {
        text.erase(text.find_last_not_of(kSpaces) + 1);
        take(2);
      }
      if (!text.empty()) out_.push_back({Token::Kind::text, std::move(text)});
      if (!is_action) break;
      if (auto read = skip("/*") ? comment() : action(); !read) return read.refusal();
    }
    return std::move(out_);
  }

 private:
  std::string_view take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  bool skip(std::string_view prefix) { return rest_.starts_with(prefix) && !take(prefix.size()).empty(); }

  bool skip_close() {
    if (rest_.empty() || !is_space(rest_[0]) || !rest_.substr(1).starts_with("-}}")) return skip("}}");
    take(4);
    take(rest_.find_first_not_of(kSpaces));
    return true;
  }

  Result<void> comment() {
    take(rest_.find("*/"));
    if (!skip("*/")) return syntax_error("unclosed comment");
    return skip_close() ? Result<void>{} : syntax_error("comment ends before closing delimiter");
  }

  Result<void> action() {
    out_.push_back({Token::Kind::open, "{{"});
    while (!skip_close()) {
      if (rest_.empty()) return syntax_error("unclosed action");
      if (auto read = token(); !read) return read;
    }
    out_.push_back({Token::Kind::close, "}}"});
    return {};
  }

  Result<void> token() {
    const char c = rest_[0];
    if (c == '"' || c == '`' || c == '\'') return quoted(take(1)[0]);
    if (is_space(c)) {
      take(1);
    } else if (rest_.starts_with(":=") || std::string_view{"|(,="}.find(c) != std::string_view::npos) {
      out_.push_back({Token::Kind::sign, std::string{take(c == ':' ? 2 : 1)}});
    } else if (is_in_word(static_cast<unsigned char>(c)) ||
               std::string_view{"$-+)"}.find(c) != std::string_view::npos) {
      const auto size = std::find_if_not(rest_.begin() + 1, rest_.end(), is_in_word) - rest_.begin();
      out_.push_back(
          {c == ')' ? Token::Kind::sign : Token::Kind::word, std::string{take(static_cast<std::size_t>(size))}});
    } else {
      return syntax_error("unexpected \"" + std::string{c} + "\" in operand");
    }
    return {};
  }

  Result<void> quoted(char quote) {
    std::string text;
    while (!skip({&quote, 1})) {
      if (rest_.empty() || (quote != '`' && rest_[0] == '\n')) return syntax_error("unterminated quoted string");
      if (quote == '`' || !skip("\\"))
        text += take(1);
      else if (!unescape(text))
        return syntax_error("invalid syntax");
    }
    if (quote != '\'')
      out_.push_back({Token::Kind::string, std::move(text)});
    else if (text.size() == 1)
      out_.push_back({Token::Kind::word, std::to_string(static_cast<unsigned char>(text[0]))});
    else
      return syntax_error("malformed character constant");
    return {};
  }

  // After the backslash.
  bool unescape(std::string& out) {
    constexpr std::string_view kLetters = "abfnrtv\\\"'", kMeanings = "\a\b\f\n\r\t\v\\\"'";
    if (const std::size_t at = rest_.empty() ? kLetters.size() : kLetters.find(rest_[0]); at < kLetters.size()) {
      take(1);
      out += kMeanings[at];
      return true;
    }
    const std::size_t size = skip("x") ? 2 : skip("u") ? 4 : skip("U") ? 8 : 3;  // 3: octal digits
    const std::string_view digits = take(size);
    std::uint32_t code = 0;
    const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), code, size == 3 ? 8 : 16).ptr;
    if (static_cast<std::size_t>(end - digits.data()) != size || code > (size < 4 ? 0xffU : 0x10ffffU)) return false;
    if (size < 4)
      out += static_cast<char>(code);
    else
      append_utf8(code, out);
    return true;
  }

  std::string_view rest_;
  std::vector<Token> out_;
};

}  // namespace

Refusal syntax_error(const std::string& why) { return {Errc::invalid, "template: :1: " + why}; }

Result<std::vector<Token>> tokens_of(const std::string& text) { return Lexer{text}.run(); }

}  // namespace skein::go_template
