#include "runtime/event_stream/event_stream.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "events/views/log_times.h"
#include "runtime/api/api_context.h"
#include "runtime/event_stream/log_search.h"
#include "runtime/http/stream_cut.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kStreamLookEvery{250};  // how often to check that the client is still connected
constexpr std::size_t kWriteBytes = 64 * 1024;
constexpr std::int64_t kLateNs = kSecondNs;  // the longest delay between a record's time and its arrival
constexpr WallTime kNoEnd{std::numeric_limits<std::int64_t>::max()};

Result<LogIndex> index_from(Gateway& gateway, const Moment& moment) {
  if (const auto* index = std::get_if<LogIndex>(&moment)) return *index;
  return gateway.first_since(std::get<WallTime>(moment));
}

}  // namespace

EventStream::EventStream(StreamQuestion question, Ports ports, std::string source)
    : question_{std::move(question)}, ports_{std::move(ports)}, source_{std::move(source)}, until_{kNoEnd} {}

Result<void> EventStream::find_bounds() {
  Gateway& gateway = *ports_.gateway;
  const LogIndex end = read(gateway, [](const View& view) { return view.index(); });
  const bool resumes = EventPosition{1, 0} < question_.after;  // then dropped records are a gap, which is refused
  const bool from_start = !question_.from || *question_.from == Moment{LogIndex{}};
  const auto from = index_from(gateway, from_start ? (resumes ? LogIndex{1} : gateway.first_index()) : *question_.from);
  if (!from) return from.refusal();
  question_.after = std::max({question_.after, EventPosition{from->value(), 0}, EventPosition{1, 0}});
  at_ = LogIndex{question_.after.index};
  last_ = question_.follow ? kOpenEnd : end;
  if (auto ended = find_end(); !ended) return ended;
  return question_.last ? find_last_events({at_, std::min(end, last_)}, *question_.last) : Result<void>{};
}

Result<void> EventStream::find_end() {
  if (!question_.to) return {};
  if (const auto* index = std::get_if<LogIndex>(&*question_.to)) {
    last_ = std::min(last_, *index);
    return {};
  }
  const WallTime time = std::get<WallTime>(*question_.to);
  if (question_.follow && ports_.clock.now().ns <= time.ns + kLateNs) {
    until_ = time;
    set_back_ = read(*ports_.gateway, [](const View& view) { return view.set_back(); });
    return {};
  }
  const auto beyond = ports_.gateway->first_since(WallTime{time.ns + 1});
  if (!beyond) return beyond.refusal();
  last_ = std::min(last_, prev(*beyond));
  return {};
}

Result<void> EventStream::find_last_events(LogRange range, std::uint64_t count) {
  if (range.last < range.first) return {};
  const auto place = place_of_last(*ports_.gateway, question_.filter, range, count);
  if (!place) return place.refusal();
  if (*place) question_.after = std::max(question_.after, **place);
  at_ = LogIndex{question_.after.index};
  return {};
}

Result<void> EventStream::run() {
  if (auto found = find_bounds(); !found) return found;
  const auto ranges = ports_.gateway->where(question_.filter.terms(), at_);
  if (!ranges) return ranges.refusal();
  if (question_.follow && !ports_.out.open()) return {};
  if (question_.follow && question_.heartbeat.count() > 0 && bookmark() == Going::over) return {};
  const auto going = run_ranges(*ranges);
  if (!going) return going.refusal();
  if (question_.heartbeat.count() > 0 && !ports_.gone()) bookmark();
  return {};
}

Result<EventStream::Going> EventStream::run_ranges(const std::vector<LogRange>& ranges) {
  for (const LogRange& range : ranges) {
    if (range.first > last_) break;
    auto going = run_range({std::max(at_, range.first), std::min(range.last, last_)});
    if (!going || *going == Going::over) return going;
  }
  at_ = std::max(at_, next(last_));  // nothing else matches; not reached while following without an end
  return Going::on;
}

Result<EventStream::Going> EventStream::run_range(LogRange range) {
  question_.after = std::max(question_.after, EventPosition{range.first.value(), 0});
  at_ = range.first;
  if (question_.filter.needs_seed()) {  // it needs all records that follow its initial state
    const auto seeded = seed_filter(*ports_.gateway, question_.filter, at_);
    if (!seeded) return seeded.refusal();
    at_ = next(*seeded);
  }
  while (at_ <= range.last) {
    if (ports_.gone()) return question_.follow && !question_.to ? Result<Going>{Going::over} : stream_cut();
    const auto batch = next_batch();
    if (!batch) return batch.refusal();
    if (*batch ? send(**batch, range.last) == Going::over : is_over()) return Going::over;
    if (beat() == Going::over) return Going::over;
  }
  return Going::on;
}

Result<LineBatchPtr> EventStream::next_batch() {
  if (ports_.feed && !ports_.feed->has_left(at_)) return ports_.feed->next(at_, kStreamLookEvery);
  if (!tail_ || tail_at_ != at_) tail_ = ports_.gateway->tail(at_);
  const auto records = tail_->next(kStreamLookEvery);
  if (!records) return records.refusal();
  if (records->empty()) return LineBatchPtr{};
  tail_at_ = next(LogIndex{records->back()->index()});
  return std::make_shared<const LineBatch>(*records, source_);
}

EventStream::Going EventStream::send(const LineBatch& batch, LogIndex last) {
  const LogIndex end = std::min(prev(batch.next()), last);
  const bool whole = !question_.filter.needs_seed() && until_ == kNoEnd && at_ == batch.first() &&
                     end == prev(batch.next()) && !(EventPosition{at_.value(), 0} < question_.after);
  const Going going = whole ? write(batch.lines(question_.filter, question_.format)) : send_picked(batch, end);
  if (going == Going::on) at_ = next(end);
  return going;
}

EventStream::Going EventStream::send_picked(const LineBatch& batch, LogIndex end) {
  std::string lines;
  for (LogIndex at = at_; at <= end; at = next(at)) {
    const Record& record = batch.record(at);
    if (corrected_time(set_back_, record) > until_) {
      at_ = at;
      write(lines);
      return Going::over;
    }
    for (const int event : question_.filter.events_of(record))
      if (question_.after < EventPosition{at.value(), static_cast<std::uint32_t>(event + 1)})
        lines += batch.line(at, event, question_.format);
    if (lines.size() < kWriteBytes) continue;
    if (write(lines) == Going::over) return Going::over;
    lines.clear();
  }
  return write(lines);
}

EventStream::Going EventStream::write(std::string_view bytes) {
  if (bytes.empty()) return Going::on;
  sent_ = Steady::now();
  return ports_.out.write(bytes) ? Going::on : Going::over;
}

EventStream::Going EventStream::beat() {
  const bool due = question_.heartbeat.count() > 0 && Steady::now() - sent_ >= question_.heartbeat;
  return due ? bookmark() : Going::on;
}

EventStream::Going EventStream::bookmark() {
  const EventPosition position = std::max(question_.after, EventPosition{at_.value(), 0});
  if (question_.format == LineFormat::sse) return write("id: " + to_text(position) + "\n\n");  // sets only the position
  const Result<RecordPtr> before = ports_.gateway->record(prev(LogIndex{position.index}));
  const Bookmark mark{position, ports_.clock.now(), before ? before->get() : nullptr};
  const bool cloud = question_.format == LineFormat::cloud_events;
  return write((cloud ? cloud_bookmark(mark, source_) : bookmark_line(mark)) + "\n");
}

// No more records with a time before `to` can arrive.
bool EventStream::is_over() const { return until_ != kNoEnd && ports_.clock.now().ns > until_.ns + kLateNs; }

}  // namespace skein
