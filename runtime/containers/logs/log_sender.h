// LogSender: sends the log of one container to its collector, step by step, and keeps the position that it has reached.
//
// It holds at most one block of the log. Only connect() waits for the network. The position is saved beside the
// container, in the file `log-sent`. Threads: one at a time.
#pragma once
#include <deque>
#include <memory>
#include <string>

#include "runtime/containers/container.h"
#include "runtime/containers/logs/line_position.h"
#include "runtime/containers/logs/log_message.h"
#include "runtime/containers/logs/log_reader.h"
#include "runtime/containers/logs/log_wire.h"

namespace skein {

class LogSender {
 public:
  // What the next step() needs.
  enum class Need : unsigned char {
    nothing,
    lines,       // a change in folder()
    connection,  // a call of connect()
    room,        // in socket(), or the end of LogWire::kTimeout
    pause,       // of the destination's retry delay, after a failure
    no_step      // the container has ended, and all has been sent
  };

  LogSender(const LogDestination& destination, const Container& container, const std::string& host, LogSource source);
  static bool has_sent_all(const Container& container);

  Need step();
  Need connect();
  // After Need::no_step. Returns false if the run that has started at that time is the one that was sent.
  bool continue_with_run(WallTime started);
  int socket() const { return wire_.fd(); }
  std::string folder() const { return cursor_->folder(); }

  std::uint64_t sent_messages() const { return sent_messages_; }
  bool has_unsaved_position() const { return unsaved_; }
  void save_position();

 private:
  void open_cursor(bool after_run);
  Need send_lines();
  bool next_piece();
  Need failed(const Refusal& why);

  const LogMessages format_;
  LogWire wire_;
  const std::string position_path_;
  const LogSource source_;
  WallTime run_;  // when the container has started
  LinePosition position_;
  bool unsaved_ = false;
  std::uint64_t sent_messages_ = 0;
  LineSkip skip_{{}};
  bool may_have_gap_ = false;  // files were dropped since the position
  std::unique_ptr<LogCursor> cursor_;
  LogCursor::Progress progress_ = LogCursor::Progress::more;
  std::deque<LogLine> lines_;
  std::size_t formatted_ = 0;  // bytes of the first line that were turned into messages
  bool line_begun_ = false;
  std::deque<std::string> messages_;  // of one piece of the first line
  bool just_connected_ = false;  // nothing was sent since; a collector that closes at once must not cause a busy loop
  bool failing_ = false;
};

}  // namespace skein
