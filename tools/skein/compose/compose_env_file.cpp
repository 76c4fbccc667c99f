#include "tools/skein/compose/compose_env_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_file.h"
#include "tools/skein/compose/compose_variables.h"

namespace skein::cli {
namespace {

constexpr std::size_t kVariableBytesMax = std::size_t{16} << 20;  // of all values, which can double with each line

void skip_any_of(std::string_view& rest, std::string_view characters) {
  rest.remove_prefix(std::min(rest.find_first_not_of(characters), rest.size()));
}

std::string_view take_until_any_of(std::string_view& rest, std::string_view characters) {
  const std::string_view taken = rest.substr(0, rest.find_first_of(characters));
  rest.remove_prefix(taken.size());
  return taken;
}

// What a backslash and `c` stand for within double quotes, before variables are replaced.
std::string unescaped_in_value(char c) {
  constexpr std::string_view kLetters = "abfnrtv\"\\", kMeanings = "\a\b\f\n\r\t\v\"\\";
  if (kLetters.contains(c)) return {kMeanings[kLetters.find(c)]};
  return c == '$' ? "$$" : std::string{'\\', c};
}

Result<std::string> take_quoted_value(std::string_view& rest) {
  const char quote = rest.front();
  std::string value;
  for (std::size_t at = 1; at < rest.size(); ++at) {
    if (rest[at] == quote) return rest.remove_prefix(at + 1), value;
    if (rest[at] != '\\' || at + 1 == rest.size()) {
      value += rest[at];
    } else if (const char next = rest[++at]; quote == '"') {
      value += unescaped_in_value(next);
    } else {
      value += next == quote ? std::string{next} : std::string{'\\', next};
    }
  }
  return invalid("a value has no closing quote");
}

Result<std::string> take_variable_value(std::string_view& rest, const Environment& known) {
  const bool is_literal = rest.starts_with('\'');
  Result<std::string> value = std::string{};
  if (is_literal || rest.starts_with('"')) {
    value = take_quoted_value(rest);
  } else {
    const std::string_view line = take_until_any_of(rest, "\n");
    value = trimmed(line.substr(0, line.find(" #")));
  }
  if (!value || is_literal) return value;
  value = interpolated(*value, known, ComposeSyntax::specification);
  return value ? value : invalid("a value has an invalid or a required variable; single quotes keep a \"$\"");
}

Result<void> take_variable(std::string_view& rest, const Environment& known, Variables& into) {
  if (rest.starts_with("export ") || rest.starts_with("export\t")) take_until_any_of(rest, " \t");
  const std::string name = trimmed(take_until_any_of(rest, "=:\n"));
  if (name.empty() || !is_alphanumeric_or(name, "_.-[]")) return invalid("it is not of the form NAME=value");
  if (rest.empty() || rest.starts_with('\n')) {
    if (std::optional<std::string> value = known(name)) into[name] = *std::move(value);
    return {};
  }
  rest.remove_prefix(1);
  skip_any_of(rest, " \t");
  Result<std::string> value = take_variable_value(rest, known);
  if (!value) return value.refusal();
  into[name] = *std::move(value);
  return {};
}

}  // namespace

Result<void> parse_variables(std::string_view text, const Environment& environment, Variables& into) {
  std::size_t inserted = 0;
  const Environment known = [&](const std::string& name) -> std::optional<std::string> {
    if (std::optional<std::string> value = environment(name)) return value;
    const auto found = into.find(name);
    if (found == into.end()) return std::nullopt;
    inserted += found->second.size();
    if (inserted > kVariableBytesMax) return std::nullopt;
    return found->second;
  };
  for (std::string_view rest = text; skip_any_of(rest, kAsciiSpaces), !rest.empty();) {
    const std::string_view before = text.substr(0, text.size() - rest.size());
    Result<void> taken;
    if (rest.starts_with('#'))
      take_until_any_of(rest, "\n");
    else
      taken = take_variable(rest, known, into);
    if (inserted > kVariableBytesMax) taken = invalid("its variables stand for more than 16 MiB");
    if (!taken) return invalid(fmt::format("line {}: {}", std::ranges::count(before, '\n') + 1, taken.refusal().text));
  }
  return {};
}

Result<void> read_variables(const std::string& path, const Environment& environment, Variables& into) {
  const Result<std::string> text = read_text_file(path);
  if (!text) return text.refusal();
  const Result<void> parsed = parse_variables(*text, environment, into);
  return parsed ? parsed : invalid(path + ": " + parsed.refusal().text);
}

Environment with_defaults(Environment first, Variables then) {
  return
      [first = std::move(first), then = std::make_shared<const Variables>(std::move(then))](const std::string& name) {
        const std::optional<std::string> value = first(name);
        return value || !then->contains(name) ? value : then->at(name);
      };
}

}  // namespace skein::cli
