#include "tools/skein/migrate/traefik_redirects.h"

#include <re2/re2.h>

#include "events/base/text.h"

namespace skein::cli {

bool ignores_paths(const RedirectPattern& pattern) {
  std::string text = pattern.regex;
  replace_text(text, "\\/", "/");
  for (const char* part : {"://", "[^/]"}) replace_text(text, part, "");
  return text.find_first_not_of("()?.*+$", std::min(text.find('/'), text.size()) + 1) == std::string::npos;
}

Result<std::string> redirect_target(const std::vector<RedirectPattern>& patterns, bool is_secure,
                                    const std::string& host) {
  constexpr std::string_view kSomePath = "/a/b?c=d";
  const std::string origin = (is_secure ? "https://" : "http://") + host;
  for (const RedirectPattern& pattern : patterns) {
    const RE2 regex{pattern.regex, RE2::Quiet};
    std::string rewrite = pattern.replacement, error;
    RE2::GlobalReplace(&rewrite, R"(\$\{?(\d)\}?)", R"(\\\1)");
    if (!regex.ok() || !regex.CheckRewriteString(rewrite, &error)) return invalid("its redirectRegex is malformed");
    std::string root = origin + "/", deep = origin + std::string{kSomePath};
    RE2::GlobalReplace(&root, regex, rewrite);
    RE2::GlobalReplace(&deep, regex, rewrite);
    const std::string target = deep.substr(0, deep.size() - std::min(deep.size(), kSomePath.size()));
    if (!deep.ends_with(kSomePath) || root != target + "/") return invalid("its redirectRegex does not keep the path");
    if (target != origin) return target;
  }
  return std::string{};
}

}  // namespace skein::cli
