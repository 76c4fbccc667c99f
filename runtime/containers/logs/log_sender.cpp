#include "runtime/containers/logs/log_sender.h"

#include <spdlog/spdlog.h>

#include <fstream>
#include <utility>

#include "events/base/files.h"
#include "runtime/containers/logs/log_rotation.h"

namespace skein {
namespace {

struct SentPosition {
  LinePosition lines;
  bool done = false;        // the container has ended, and all has been sent
  std::int64_t run_ns = 0;  // when the container had started; 0: release 0.2 has written this
};

std::string sent_position_path(const Container& container) { return container.dir + "/log-sent"; }

SentPosition read_sent_position(const std::string& path) {
  SentPosition position;
  std::ifstream{path} >> position.lines.at >> position.lines.lines >> position.done >> position.run_ns;
  return position;
}

}  // namespace

LogSender::LogSender(const LogDestination& destination, const Container& container, const std::string& host,
                     LogSource source)
    : format_{destination, container.record, host},
      wire_{destination},
      position_path_{sent_position_path(container)},
      source_{std::move(source)},
      run_{container.record.started} {
  const SentPosition sent = read_sent_position(position_path_);
  position_ = sent.lines;
  open_cursor(sent.done);
}

// The last line of a run may have no end. Read again, it would be joined with the next run's first, and both skipped.
void LogSender::open_cursor(bool after_run) {
  if (after_run) position_ = {position_.at + 1, 0};
  skip_ = LineSkip{position_};
  LogQuery query;
  query.follow = true;
  query.since.ns = position_.at;
  cursor_ = open_log_cursor(source_, query);
  may_have_gap_ = dropped_until(source_.path).ns > position_.at;
  progress_ = LogCursor::Progress::more;
}

bool LogSender::continue_with_run(WallTime started) {
  if (std::exchange(run_, started) == started) return false;
  open_cursor(true);
  return true;
}

bool LogSender::has_sent_all(const Container& container) {
  const SentPosition sent = read_sent_position(sent_position_path(container));
  return sent.done && (sent.run_ns == 0 ? !container.has_processes() : sent.run_ns == container.record.started.ns);
}

// If it cannot be written, some lines are sent twice after a restart.
void LogSender::save_position() {
  const bool done = progress_ == LogCursor::Progress::ended && lines_.empty();
  (void)replace_file(position_path_, fmt::format("{} {} {:d} {}\n", position_.at, position_.lines, done, run_.ns),
                     Flush::none);
  unsaved_ = false;
}

LogSender::Need LogSender::step() {
  if (lines_.empty()) {
    progress_ = cursor_->read([this](const LogLine& line) {
      // If the last line that was sent is still there, nothing is missing.
      if (std::exchange(may_have_gap_, false) && line.at.ns > position_.at)
        lines_.push_back(rotated_away_notice(position_.at == 0 ? WallTime{line.at.ns - 1} : WallTime{position_.at}));
      if (line.is_notice || !skip_.skips(line)) lines_.push_back(line);
      return true;
    });
    if (progress_ == LogCursor::Progress::waiting) return Need::lines;
  }
  const Need need = send_lines();
  return need == Need::nothing && progress_ == LogCursor::Progress::ended ? Need::no_step : need;
}

LogSender::Need LogSender::send_lines() {
  while (!lines_.empty()) {
    if (messages_.empty()) {
      if (next_piece()) continue;
      position_.pass(lines_.front());
      unsaved_ = true;
      lines_.pop_front();
      formatted_ = 0;
      line_begun_ = false;
      continue;
    }
    if (!wire_.is_connected()) return just_connected_ ? failed(wire_.closed_by_collector()) : Need::connection;
    const Result<bool> sent = wire_.send(messages_.front());
    if (!sent) return failed(sent.refusal());
    just_connected_ = false;
    if (!*sent) return Need::room;
    failing_ = false;
    messages_.pop_front();
    ++sent_messages_;
  }
  return Need::nothing;
}

// Makes the messages of the next piece of the first line. Returns false if it has none left. An empty line has one.
bool LogSender::next_piece() {
  const LogLine& line = lines_.front();
  std::string_view text = line.text;
  if (text.ends_with('\n')) text.remove_suffix(1);
  if (std::exchange(line_begun_, true) && formatted_ == text.size()) return false;
  const std::string_view piece = text.substr(formatted_, LogMessages::kTextMax);
  formatted_ += piece.size();
  for (std::string& message : format_.of(line, piece)) messages_.push_back(std::move(message));
  return true;
}

LogSender::Need LogSender::connect() {
  const Result<void> connected = wire_.connect();
  if (!connected) return failed(connected.refusal());
  just_connected_ = true;
  return Need::nothing;
}

LogSender::Need LogSender::failed(const Refusal& why) {
  just_connected_ = false;
  if (!std::exchange(failing_, true))
    spdlog::warn("containers: cannot deliver log lines, retrying error={:?}", why.text);
  return Need::pause;
}

}  // namespace skein
