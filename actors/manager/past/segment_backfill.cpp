#include "actors/manager/past/segment_backfill.h"

#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <limits>

#include "actors/manager/fold_record.h"
#include "actors/manager/past/next_records.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kLookForOlder{5};
constexpr std::chrono::minutes kWaitForRecords{1};
constexpr int kLowestPriority = 19;

}  // namespace

SegmentBackfill::~SegmentBackfill() {
  {
    const std::lock_guard lock{mutex_};
    closed_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void SegmentBackfill::want(LogIndex upto) {
  {
    const std::lock_guard lock{mutex_};
    wanted_ = std::max(wanted_, upto);
  }
  wake_.notify_one();
}

void SegmentBackfill::run() {
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kLowestPriority);
  LogIndex done;
  for (std::unique_lock lock{mutex_}; !closed_;) {
    wake_.wait(lock, [&] { return closed_ || wanted_ > done; });
    done = wanted_;
    lock.unlock();
    fill_up_to(done);
    lock.lock();
  }
}

// Stores missing segments of the past first, then the segment that the log is in, which may take long to be complete.
// The past ones were folded, so they are committed, although after a start the signal may not say so yet.
void SegmentBackfill::fill_up_to(LogIndex upto) const {
  wait_for_older();
  Result<void> filled = fill(LogIndex{upto.value() - kSegmentRecords});
  while (!stopped() && parts_.signal->index() < upto) parts_.signal->wait_past(prev(upto), kWaitForRecords);
  if (filled) filled = fill(upto);
  if (!filled)
    spdlog::warn("history: cannot store all past states, queries about the past take longer error={:?}",
                 filled.refusal().text);
}

// Waits until other managers have sent the older records, and the state before them if some were dropped.
void SegmentBackfill::wait_for_older() const {
  const LogIndex never{std::numeric_limits<std::uint64_t>::max()};
  const auto is_complete = [&log = *parts_.log] {
    const LogIndex base = log.base().index;
    return base == segment_end(base) && beginning_of(log);
  };
  while (!stopped() && !is_complete()) parts_.signal->wait_past(never, kLookForOlder);
}

Result<void> SegmentBackfill::fill(LogIndex upto) const {
  while (!stopped()) {
    auto missing = parts_.segments->missing(upto);
    if (!missing) return missing.refusal();
    const LogIndex base = parts_.log->base().index;
    std::erase_if(*missing, [base](LogIndex end) { return end.value() - kSegmentRecords < base.value(); });
    if (missing->empty()) return {};
    // The records may be dropped while they are read.
    if (Result<void> done = fill_run(*missing); !done && parts_.log->base().index == base) return done;
  }
  return {};
}

// Stores the first of `missing`, and those that follow it without a gap.
Result<void> SegmentBackfill::fill_run(const std::vector<LogIndex>& missing) const {
  const LogIndex before{missing.front().value() - kSegmentRecords};
  Result<View> view = before == LogIndex{} ? View{} : parts_.past->view_at(before);
  if (!view) return view.refusal();
  SegmentRecorder recorder{before, before > parts_.log->base().index};
  for (const LogIndex end : missing) {
    if (stopped() || end.value() != view->index().value() + kSegmentRecords) return {};
    if (Result<void> done = fill_segment(end, *view, recorder); !done) return done;
  }
  return {};
}

Result<void> SegmentBackfill::fill_segment(LogIndex end, View& view, SegmentRecorder& recorder) const {
  while (view.index() < end) {
    const auto records = next_records(*parts_.log, view.index(), end);
    if (!records) return records.refusal();
    for (const RecordPtr& record : *records) {
      const FoldedRecordPtr folded = fold_record(view, record);
      if (const auto segment = recorder.take(*folded, view)) return parts_.segments->put(*segment);
    }
  }
  return {};
}

}  // namespace skein
