// ModeChange: the value of COPY --chmod: an octal mode, or clauses as for chmod(1), such as "u=rwX,go-w". Pure.
//
// A clause that names nobody applies to all; there is no umask. As in BSD, "o" alone does not cover the sticky bit.
// Errors: Errc::invalid.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::size_t kModeBytesMax = 256;

class ModeChange {
 public:
  ModeChange() = default;  // changes nothing
  static Result<ModeChange> parse(const std::string& text);
  // The permissions of a file that has `mode`, which includes its kind.
  mode_t apply(mode_t mode) const;
  // Of the missing folders in the target's path: 0755, without the bits that an octal mode lacks.
  mode_t folder_mode() const { return folder_mode_; }

 private:
  struct Action {
    mode_t whom = 0;  // the bits that it may change
    char sign = '=';
    mode_t bits = 0;
    std::string depends_on{};  // the letters whose bits depend on the file: X, u, g, o
  };
  bool add_clause(const std::string& clause);

  std::vector<Action> actions_;
  mode_t folder_mode_ = 0755;
};

}  // namespace skein::build
