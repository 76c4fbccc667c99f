#include "runtime/build/change_variables.h"

#include <algorithm>

#include "events/base/ascii.h"
#include "runtime/build/build_words.h"

namespace skein::build {
namespace {

constexpr char kEscape = '\\';

std::string quoted(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == kEscape) out += kEscape;
    out += c;
  }
  return out + "\"";
}

// All values of a line refer to the variables before it.
Result<std::string> expand_pairs(const std::string& keyword, const std::string& arguments, Variables& variables,
                                 WordExpander& words) {
  const auto pairs = name_values(keyword, arguments, kEscape);
  if (!pairs) return pairs.refusal();
  std::string line = keyword;
  Variables set;
  for (const auto& [key, typed] : *pairs) {
    const auto value = words.expand(typed, variables);
    if (!value) return value.refusal();
    line += " " + key + "=" + quoted(*value);
    if (keyword == "ENV") set[key] = *value;
  }
  for (auto& [key, value] : set) variables[key] = std::move(value);
  return line;
}

Result<std::string> expand_change(const std::string& change, Variables& variables, WordExpander& words) {
  const std::size_t from = std::min(change.find_first_not_of(" \t"), change.size());
  const std::size_t blank = std::min(change.find_first_of(" \t", from), change.size());
  const std::size_t rest = std::min(change.find_first_not_of(" \t", blank), change.size());
  const std::string keyword = upper_case(change.substr(from, blank - from)), arguments = change.substr(rest);
  if (arguments.empty()) return change;
  if (keyword == "ENV" || keyword == "LABEL") return expand_pairs(keyword, arguments, variables, words);
  for (const char* plain : {"EXPOSE", "STOPSIGNAL", "USER", "VOLUME", "WORKDIR"}) {
    if (keyword != plain || arguments.starts_with('[')) continue;
    const auto expanded = words.expand(arguments, variables);
    if (!expanded) return expanded.refusal();
    return keyword + " " + *expanded;
  }
  return change;
}

}  // namespace

Result<std::vector<std::string>> expand_changes(std::vector<std::string> changes, const std::vector<std::string>& env) {
  Variables variables = variables_of(env);
  WordExpander words{kEscape};
  for (std::string& change : changes) {
    auto expanded = expand_change(change, variables, words);
    if (!expanded) return expanded.refusal();
    change = std::move(*expanded);
  }
  return changes;
}

}  // namespace skein::build
