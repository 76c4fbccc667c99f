// EventStream: one answer of /skein/v2/log: past events first, then new ones.
//
// No event is missing or repeated: the stream keeps its position as an index, and reads the shared feed (line_feed.h)
// once it has caught up. Parts of the log in which nothing can match are skipped. Blocks the connection's thread.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/event_stream/event_question.h"
#include "runtime/event_stream/line_feed.h"

namespace skein {

class EventStream {
 public:
  struct Ports {
    std::shared_ptr<Gateway> gateway;
    std::shared_ptr<LineFeed> feed;  // null: the stream does not follow
    const Clock& clock;
    OutStream& out;
    std::function<bool()> gone;  // the client has disconnected, or the gateway was replaced
  };
  EventStream(StreamQuestion question, Ports ports, std::string source);
  Result<void> run();

 private:
  using Steady = std::chrono::steady_clock;
  enum class Going : unsigned char { on, over };

  Result<void> find_bounds();
  Result<void> find_end();
  Result<void> find_last_events(LogRange range, std::uint64_t count);
  Result<Going> run_ranges(const std::vector<LogRange>& ranges);
  Result<Going> run_range(LogRange range);
  Result<LineBatchPtr> next_batch();
  Going send(const LineBatch& batch, LogIndex last);
  Going send_picked(const LineBatch& batch, LogIndex end);
  Going write(std::string_view bytes);
  Going beat();
  Going bookmark();
  bool is_over() const;

  StreamQuestion question_;
  const Ports ports_;
  const std::string source_;
  LogIndex at_;     // the next record to read
  LogIndex last_;   // the last record to read
  WallTime until_;  // newer records are not sent
  std::unique_ptr<LogTail> tail_;
  LogIndex tail_at_;                   // the next record of tail_
  std::vector<TimeSetBack> set_back_;  // as the stream began; for until_
  Steady::time_point sent_ = Steady::now();
};

}  // namespace skein
