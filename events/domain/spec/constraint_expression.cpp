#include "events/domain/spec/constraint_expression.h"

#include <algorithm>

#include "events/base/ascii.h"

namespace skein::constraint {
namespace {

constexpr std::string_view kValueMarks = ":-_.*()?+[]\\^$|/";

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
bool key_tail(char c) { return is_letter(c) || is_digit(c) || c == '-' || c == '_' || c == '.'; }
bool value_char(char c) {
  return is_letter(c) || is_digit(c) || kValueMarks.find(c) != std::string_view::npos ||
         kAsciiSpaces.find(c) != std::string_view::npos;
}

bool is_key(std::string_view key) {
  return key.size() >= 2 && (is_letter(key.front()) || key.front() == '_') &&
         std::all_of(key.begin() + 1, key.end(), key_tail);
}

bool is_value(std::string_view value) { return !value.empty() && std::all_of(value.begin(), value.end(), value_char); }

Refusal invalid(std::string_view what, std::string_view text) {
  return {Errc::invalid, std::string{what} + " '" + std::string{text} + "' is invalid"};
}

}  // namespace

Result<Expression> parse(std::string_view text) {
  Operator op = Operator::eq;  // swarmkit looks for == first, wherever it stands
  std::size_t at = text.find("==");
  if (at == std::string_view::npos) {
    op = Operator::noteq;
    at = text.find("!=");
  }
  if (at == std::string_view::npos) return Refusal{Errc::invalid, "constraint expected one operator from ==, !="};
  const std::string key = trimmed(text.substr(0, at));
  if (!is_key(key)) return invalid("key", key);
  const std::string value = trimmed(text.substr(at + 2));
  if (!is_value(value)) return invalid("value", value);
  return Expression{key, op, value};
}

bool matches(const Expression& expression, std::string_view actual) {
  return equal_ignoring_case(expression.value, actual) == (expression.op == Operator::eq);
}

bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) { return lower(x) == lower(y); });
}

}  // namespace skein::constraint
