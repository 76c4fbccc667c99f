#include "tools/skein/migrate/traefik_rule.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "events/base/ascii.h"

namespace skein::cli {
namespace {

constexpr std::size_t kRuleValueMax = 1024;
constexpr std::size_t kMatcherNameMax = 32;

using RuleHostPaths = std::vector<RuleHostPath>;  // any of them

Refusal rule_fault(const std::string& why) { return {Errc::invalid, "its rule " + why}; }

Result<RuleHostPaths> both_of(const RuleHostPaths& left, const RuleHostPaths& right) {
  if (left.size() * right.size() > kRuleHostPathsMax) return rule_fault("has more than 1000 hosts and paths");
  RuleHostPaths out;
  for (const RuleHostPath& a : left)
    for (const RuleHostPath& b : right) {
      if ((!a.host.empty() && !b.host.empty()) || (!a.prefix.empty() && !b.prefix.empty()))
        return rule_fault("asks for two hosts or two paths at once");
      out.push_back({a.host + b.host, a.prefix + b.prefix});
    }
  return out;
}

class RuleReader {
 public:
  explicit RuleReader(std::string_view text) : rest_{text} {}

  Result<RuleHostPaths> whole() {
    Result<RuleHostPaths> host_paths = alternatives(0);
    skip_spaces();
    return host_paths && !rest_.empty() ? Result<RuleHostPaths>{malformed()} : host_paths;
  }

 private:
  static Refusal malformed() { return rule_fault("is malformed"); }
  void skip_spaces() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }

  bool take(std::string_view token) {
    skip_spaces();
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  Result<RuleHostPaths> alternatives(int depth) {
    if (depth > kRuleDepthMax) return rule_fault("has more than 32 levels of parentheses");
    RuleHostPaths all;
    do {
      Result<RuleHostPaths> some = operand(depth);
      while (some && take("&&")) {
        const Result<RuleHostPaths> next = operand(depth);
        some = next ? both_of(*some, *next) : next;
      }
      if (!some) return some;
      all.insert(all.end(), some->begin(), some->end());
      if (all.size() > kRuleHostPathsMax) return rule_fault("has more than 1000 hosts and paths");
    } while (take("||"));
    return all;
  }

  Result<RuleHostPaths> operand(int depth) {
    if (take("!")) return rule_fault("has a negation");
    if (!take("(")) return matcher();
    Result<RuleHostPaths> inner = alternatives(depth + 1);
    return inner && !take(")") ? Result<RuleHostPaths>{malformed()} : inner;
  }

  Result<RuleHostPaths> matcher() {
    const auto is_letter = [](char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; };
    const std::string_view name{rest_.begin(), std::ranges::find_if_not(rest_, is_letter)};
    rest_.remove_prefix(name.size());
    if (name.empty() || name.size() > kMatcherNameMax || !take("(")) return malformed();
    const std::string known = lower_case(name);
    const bool is_host = known == "host" || known == "hostheader";
    if (!is_host && known != "pathprefix") return rule_fault("uses " + std::string{name} + "()");
    RuleHostPaths host_paths;
    do {
      const Result<std::string> text = value(is_host);
      if (!text) return text.refusal();
      host_paths.push_back(is_host ? RuleHostPath{lower_case(*text), {}} : RuleHostPath{{}, *text});
      if (host_paths.size() > kRuleHostPathsMax) return rule_fault("has more than 1000 hosts and paths");
    } while (take(","));
    return take(")") ? Result<RuleHostPaths>{std::move(host_paths)} : malformed();
  }

  // A comma or a space would divide it in the list of a label; braces hold patterns in version 2.
  Result<std::string> value(bool is_host) {
    const char quote = take("`") ? '`' : take("\"") ? '"' : '\0';
    const std::size_t end = rest_.find(quote);
    if (quote == '\0' || end == 0 || end > kRuleValueMax) return malformed();
    std::string text{rest_.substr(0, end)};
    rest_.remove_prefix(end + 1);
    const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != ',' && c != '{' && c != '\\'; };
    if (!std::ranges::all_of(text, is_plain) || (!is_host && !text.starts_with('/')))
      return rule_fault(is_host ? "has a host that is no plain name" : "has a prefix that is no plain path");
    return text;
  }

  std::string_view rest_;
};

}  // namespace

Result<std::vector<RuleHostPath>> parse_traefik_rule(std::string_view rule) {
  Result<RuleHostPaths> host_paths = RuleReader{rule}.whole();
  if (host_paths &&
      std::ranges::any_of(*host_paths, [](const RuleHostPath& host_path) { return host_path.host.empty(); }))
    return rule_fault("names no host");
  return host_paths;
}

}  // namespace skein::cli
