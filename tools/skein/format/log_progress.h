// LogProgressLine: shows on a terminal how far the daemon is with reading the log, and the time left:
// "records: 42 % (4,200,000 of 10,000,000), 7 s left".
//
// The time is that of the current stage, estimated from its speed so far. The beginning of the first stage is not
// shown, so that nothing flickers if all is read at once. Threads: one.
#pragma once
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

}  // namespace skein::cli
