// IgnoreRules: the patterns of a .dockerignore, or of COPY --exclude. Pure.
//
// A pattern applies to the paths that it matches and to everything below them. The last one that applies decides; with
// "!" it makes an exception. Source: moby/patternmatcher. Errors: Errc::invalid.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/glob.h"

namespace skein::build {

class IgnoreRules {
 public:
  // A file with one pattern in each line, as editors on Linux and Windows save it.
  static Result<IgnoreRules> parse(std::string_view file);
  static Result<IgnoreRules> all_but(const std::string& pattern);
  Result<void> add(const std::string& pattern);

  // Paths are relative and clean: "a/b".
  bool excludes(std::string_view path, GlobMatcher& matcher) const;
  // False: no exception applies to anything in this folder.
  bool may_keep_below(const std::string& folder, GlobMatcher& matcher) const;

 private:
  struct Rule {
    Glob glob;
    bool keeps = false;
  };
  Result<void> add_rule(const std::string& pattern, bool keeps);

  std::vector<Rule> rules_;
};

// As Go's path.Clean of "/" + path: absolute, without ".", ".." or a slash at the end.
std::string clean_path(std::string_view path);

}  // namespace skein::build
