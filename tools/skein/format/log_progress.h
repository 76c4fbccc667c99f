// LogProgressLine: shows on a terminal how far the daemon is with reading the log, and the time left:
// "records: 42 % (4,200,000 of 10,000,000), 7 s left".
//
// The time is that of the current stage, estimated from its speed so far. The beginning of the first stage is not
// shown, so that nothing flickers if all is read at once. Threads: one.
#pragma once
#include <functional>
#include <optional>

#include "actors/ports/log_watch.h"
#include "tools/skein/format/status_line.h"

namespace skein::cli {

class LogProgressLine {
 public:
  explicit LogProgressLine(Terminal& console) : console_{console}, line_{StatusLine::on_err(console)} {}
  void show(const LogProgress& now);

 private:
  struct Seen {
    LogProgress progress;
    WallTime at;
  };
  Printable time_left(const LogProgress& now) const;

  Terminal& console_;
  StatusLine line_;
  std::optional<Seen> first_;  // of this stage
};

// What `call` returns. If the user has a terminal, it shows meanwhile the progress that `call` reports.
template <class Call>
auto with_log_progress(Terminal& console, const Call& call) {
  using Show = std::function<void(const LogProgress&)>;
  if (!console.err_terminal) return call(Show{});
  LogProgressLine line{console};
  return call(Show{[&line](const LogProgress& now) { line.show(now); }});
}

}  // namespace skein::cli
