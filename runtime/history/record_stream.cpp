#include "runtime/history/record_stream.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "runtime/history/filter_check.h"
#include "runtime/history/record_filter.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kLookEvery{250};  // whether the asker is still there
constexpr std::size_t kBatchBytes = 512 * 1024;
constexpr std::uint64_t kTellEvery = 4096;  // records without anything to show

LogIndex end_of(Gateway& gateway) {
  LogIndex end;
  gateway.read([&](const View& view) { end = view.index(); });
  return end;
}

class Batcher {
 public:
  Batcher(const RecordSink& sink, std::uint64_t from) : sink_{sink}, from_{from} { batch_.set_next(from); }

  // False: the asker has gone.
  bool add(const RecordPtr& picked, std::uint64_t index) {
    if (index < from_) return true;
    batch_.set_next(index + 1);
    ++silent_;
    if (picked) {
      bytes_ += picked->ByteSizeLong();
      *batch_.add_records() = *picked;
    }
    return bytes_ < kBatchBytes ? true : flush();
  }
  // Nothing before `index` passes the filter.
  void pass_over(std::uint64_t index) {
    if (index <= batch_.next()) return;
    silent_ += index - batch_.next();
    batch_.set_next(index);
  }
  bool flush() {
    if (batch_.records().empty() && silent_ < kTellEvery) return true;
    const std::uint64_t next = batch_.next();
    const bool sent = sink_.send(batch_);
    batch_.Clear();
    batch_.set_next(next);
    bytes_ = 0;
    silent_ = 0;
    return sent;
  }

 private:
  const RecordSink& sink_;
  const std::uint64_t from_;
  control::RecordBatch batch_;
  std::size_t bytes_ = 0;
  std::uint64_t silent_ = 0;
};

// The records of one range. False: the asker has gone.
Result<bool> stream_range(Gateway& gateway, RecordFilter& filter, LogRange range, const RecordSink& sink,
                          Batcher& out) {
  std::uint64_t at = range.first.value();
  out.pass_over(at);
  if (filter.needs_seed()) {
    const auto seeded = seed_filter(gateway, filter, LogIndex{at});
    if (!seeded) return seeded.refusal();
    at = next(*seeded).value();
  }
  const auto tail = gateway.tail(LogIndex{at});
  while (at <= range.last.value() && !sink.gone()) {
    const auto records = tail->next(kLookEvery);
    if (!records) return records.refusal();
    for (const RecordPtr& record : *records) {
      if (record->index() > range.last.value()) break;
      if (!out.add(filter.pick(record), record->index())) return false;
    }
    if (!records->empty()) at = records->back()->index() + 1;
    if (!out.flush()) return false;
  }
  return !sink.gone();
}

}  // namespace

Result<void> stream_batches(Gateway& gateway, const control::SubscribeRequest& request, const RecordSink& sink) {
  if (request.check_filters())
    return check_filters(gateway, {request.filter().begin(), request.filter().end()}, sink.gone);
  auto filter = RecordFilter::parse({request.filter().begin(), request.filter().end()});
  if (!filter) return filter.refusal();
  const std::uint64_t from = request.from() == 0 ? gateway.first_index().value() : request.from();
  LogIndex last = request.follow() ? kOpenEnd : end_of(gateway);
  if (request.records_max() != 0) last = std::min(last, LogIndex{from + request.records_max() - 1});
  const auto ranges = gateway.where(filter->terms(), LogIndex{from});
  if (!ranges) return ranges.refusal();
  Batcher out{sink, from};
  for (const LogRange& range : *ranges) {
    if (range.first > last) break;
    const auto alive = stream_range(gateway, *filter, {range.first, std::min(range.last, last)}, sink, out);
    if (!alive) return alive.refusal();
    if (!*alive) return {};
  }
  return {};
}

}  // namespace skein
