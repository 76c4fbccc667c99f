#include "runtime/build/ignore_rules.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_file.h"

namespace skein::build {

std::string clean_path(std::string_view path) {
  std::string out;
  while (!path.empty()) {
    const std::string_view part = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(part.size() + 1, path.size()));
    if (part == "..")
      out.resize(out.empty() ? 0 : out.rfind('/'));
    else if (!part.empty() && part != ".")
      out.append("/").append(part);
  }
  return out.empty() ? "/" : out;
}

Result<IgnoreRules> IgnoreRules::parse(std::string_view file) {
  const bool has_mark = file.starts_with("\xFF\xFE") || file.starts_with("\xFE\xFF");
  if (file.starts_with("\xEF\xBB\xBF")) file.remove_prefix(3);
  const auto text = has_mark ? decoded_text(file) : Result<std::string>{std::string{file}};
  if (!text) return text.refusal();
  IgnoreRules rules;
  std::istringstream lines{*text};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) continue;
    if (auto added = rules.add(line); !added) return added.refusal();
  }
  return rules;
}

Result<IgnoreRules> IgnoreRules::all_but(const std::string& pattern) {
  IgnoreRules rules;
  if (clean_path(pattern) == "/") return rules;
  if (auto added = rules.add_rule("**", false); !added) return added.refusal();
  if (auto added = rules.add_rule(pattern, true); !added) return added.refusal();
  return rules;
}

Result<void> IgnoreRules::add(const std::string& pattern) {
  const std::string bare = trimmed(pattern);
  if (bare == "!") return invalid("illegal exclusion pattern: \"!\"");
  return bare.starts_with('!') ? add_rule(trimmed(bare.substr(1)), true) : add_rule(bare, false);
}

// A pattern for the root, or for something above it, applies to nothing.
Result<void> IgnoreRules::add_rule(const std::string& pattern, bool keeps) {
  const std::string path = clean_path(pattern).substr(1);
  if (path.empty() || pattern.starts_with("../")) return {};
  auto glob = Glob::parse(path, Glob::Syntax::tree);
  if (!glob) return glob.refusal();
  rules_.push_back({*std::move(glob), keeps});
  return {};
}

bool IgnoreRules::excludes(std::string_view path, GlobMatcher& matcher) const {
  const auto ends_name = [path](std::size_t end) { return end == path.size() || path[end] == '/'; };
  for (auto rule = rules_.rbegin(); rule != rules_.rend(); ++rule) {
    const std::vector<std::size_t>& ends = matcher.ends(rule->glob, path);
    if (std::any_of(ends.begin(), ends.end(), ends_name)) return !rule->keeps;
  }
  return false;
}

bool IgnoreRules::may_keep_below(const std::string& folder, GlobMatcher& matcher) const {
  matcher.count_steps(rules_.size());
  const std::string below = folder + "/";
  return std::any_of(rules_.begin(), rules_.end(), [&](const Rule& rule) {
    return rule.keeps && (below.starts_with(rule.glob.prefix()) || rule.glob.prefix().starts_with(below));
  });
}

}  // namespace skein::build
