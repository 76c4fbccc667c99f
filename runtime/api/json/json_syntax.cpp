#include "runtime/api/json/json_syntax.h"

#include <algorithm>

#include "events/base/ascii.h"

namespace skein {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }
bool is_of_word(char c) { return is_alphanumeric(c) || c == '-' || c == '+' || c == '.'; }

// Where a text is in a document: the open objects and lists, and what came last.
class SyntaxPosition {
 public:
  void pass(std::string_view text) {
    for (std::size_t at = 0; at < text.size(); ++at) {
      const char c = text[at];
      if (is_blank(c)) continue;
      if (c == '"') at = end_of_string(text, at);
      take(c);
    }
  }
  bool after_document() const { return open_.empty() && last_ != '\0'; }
  const char* expected() const {
    const bool in_object = !open_.empty() && open_.back() == '{';
    if (last_ == '{' || (last_ == ',' && in_object)) return "looking for beginning of object key string";
    if (last_ == '\0' || last_ == ',' || last_ == ':' || last_ == '[') return "looking for beginning of value";
    if (!in_object) return "after array element";
    return has_value_ ? "after object key:value pair" : "after object key";
  }

 private:
  static std::size_t end_of_string(std::string_view text, std::size_t at) {
    for (++at; at < text.size() && text[at] != '"'; ++at)
      if (text[at] == '\\') ++at;
    return at;
  }
  void take(char c) {
    last_ = c;
    if (c == '{' || c == '[') open_.push_back(c);
    if ((c == '}' || c == ']') && !open_.empty()) open_.pop_back();
    has_value_ = c == ':' || c == '}' || c == ']' || (has_value_ && c != ',' && c != '{');
  }

  std::string open_;
  char last_ = '\0';
  bool has_value_ = false;  // of the innermost object's newest key
};

}  // namespace

std::string json_syntax_error(std::string_view text, std::size_t read) {
  if (read > text.size()) return "invalid JSON: unexpected EOF";
  std::size_t at = std::max<std::size_t>(read, 1) - 1;
  while (at > 0 && is_of_word(text[at]) && is_of_word(text[at - 1])) --at;
  SyntaxPosition place;
  place.pass(text.substr(0, at));
  if (place.after_document()) return "unexpected content after JSON";
  return std::string{"invalid JSON: invalid character '"} + text[at] + "' " + place.expected();
}

}  // namespace skein
