#include "actors/manager/past/past_reader.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <future>
#include <thread>
#include <utility>
#include <vector>

#include "actors/manager/past/next_records.h"
#include "actors/manager/past/term_search.h"
#include "actors/manager/past/time_search.h"
#include "events/proto/history.pb.h"

namespace skein {
namespace {

// A snapshot also holds data that a state of the past does not need, so it must be this much nearer to be used instead.
constexpr std::uint64_t kSnapshotCost = 2 * kSegmentRecords;

Result<LogIndex> newest_snapshot(const EventLog& log, LogIndex index) {
  const auto all = log.snapshots();
  if (!all) return all.refusal();
  const auto after = std::upper_bound(all->begin(), all->end(), index);
  return after == all->begin() ? LogIndex{} : *std::prev(after);
}

Record without_tasks(Record record) {
  auto& events = *record.mutable_events();
  const auto is_of_task = [](const Event& event) { return aggregate_of(event) == Aggregate::task; };
  events.erase(std::remove_if(events.begin(), events.end(), is_of_task), events.end());
  return record;
}

Result<void> fold_up_to(const EventLog& log, LogIndex index, View& view, PastTasks tasks) {
  const auto fold = [&](const auto& records) { view.advance(records); };
  const auto fold_without_tasks = [&](const Record& record) { view.advance(without_tasks(record)); };
  const auto visit =
      tasks == PastTasks::included ? EventLog::RecordVisit{fold, fold} : EventLog::RecordVisit{fold_without_tasks};
  while (view.index() < index)
    if (const auto count = scan_next_records(log, view.index(), index, visit); !count) return count.refusal();
  return {};
}

}  // namespace

struct PastReader::Threads {
  boost::asio::thread_pool pool{std::max(1U, std::thread::hardware_concurrency())};
};

PastReader::PastReader(Parts parts) : parts_{std::move(parts)} {}
PastReader::~PastReader() = default;

Result<LogIndex> PastReader::index_of(const Moment& moment, const std::vector<TimeSetBack>& set_back) const {
  const LogIndex committed = parts_.committed();
  if (const auto* index = std::get_if<LogIndex>(&moment)) {
    if (*index <= committed && index->value() > 0) return *index;
    return Refusal{Errc::invalid,
                   fmt::format("index {} is not in the log; it goes from 1 to {}", index->value(), committed.value())};
  }
  const WallTime time = std::get<WallTime>(moment);
  Result<LogIndex> found = last_index_until(*parts_.log, set_back, committed, time);
  if (!found) return found;
  if (found->value() == 0) return Refusal{Errc::invalid, fmt::format("the log starts after {}", rfc3339(time))};
  return found;
}

// Returns the state before the first record, which is empty, if no state is stored.
View PastReader::stored_state(LogIndex index, PastTasks tasks) const {
  if (!parts_.segments) return {};
  const auto states = parts_.segments->states(index);
  if (!states)
    spdlog::warn("history: cannot read stored states, reading the log instead error={:?}", states.refusal().text);
  if (!states || states->empty()) return {};
  std::vector<StateDelta> deltas(states->size());
  for (std::size_t i = 0; i < deltas.size(); ++i) CHECK(deltas[i].ParseFromString((*states)[i]));
  if (tasks == PastTasks::omitted)
    for (StateDelta& delta : deltas) delta.clear_task_sizes();
  return View::from_deltas(deltas);
}

Result<View> PastReader::nearest_state(LogIndex index, PastTasks tasks) const {
  View stored = stored_state(index, tasks);
  if (stored.index() < parts_.log->base().index) stored = View{};  // the records after it are missing
  const Result<LogIndex> snapshot_at = newest_snapshot(*parts_.log, index);
  if (!snapshot_at) return snapshot_at.refusal();
  if (snapshot_at->value() <= stored.index().value() + kSnapshotCost && stored.index() != LogIndex{}) return stored;
  const auto snapshot = parts_.log->snapshot_before(index);
  if (!snapshot) return snapshot.refusal();
  return *snapshot ? View::from_snapshot(**snapshot) : std::move(stored);
}

// The second attempt is for a state or records that were dropped while they were read.
Result<View> PastReader::view_at(LogIndex index, PastTasks tasks) const {
  Result<View> view = build_view(index, tasks);
  if (view || index < parts_.log->base().index) return view;
  return build_view(index, tasks);
}

Result<View> PastReader::build_view(LogIndex index, PastTasks tasks) const {
  Result<View> view = nearest_state(index, tasks);
  if (!view) return view;
  if (Result<void> folded = fold_up_to(*parts_.log, index, *view, tasks); !folded) return folded.refusal();
  return view;
}

Result<std::vector<LogRange>> PastReader::where(const TermQuery& query, LogIndex from) const {
  if (query.empty() || !parts_.segments) return std::vector<LogRange>{{from, kOpenEnd}};
  return ranges_that_may_match(*parts_.segments, query, from);
}

Result<std::vector<LogIndex>> PastReader::unstored_segments(LogIndex last) const {
  if (!parts_.segments) return Refusal{Errc::not_found, "no states of the past are stored"};
  return parts_.segments->missing(last);
}

Result<void> PastReader::read_at(const Moment& moment, const std::function<void(const View&)>& reader,
                                 const std::vector<TimeSetBack>& set_back, PastTasks tasks) {
  const Result<LogIndex> index = index_of(moment, set_back);
  if (!index) return index.refusal();
  std::call_once(started_, [this] { threads_ = std::make_unique<Threads>(); });
  std::packaged_task<Result<void>()> job{[&]() -> Result<void> {
    const Result<View> view = view_at(*index, tasks);
    if (!view) return view.refusal();
    reader(*view);
    return {};
  }};
  std::future<Result<void>> done = job.get_future();
  boost::asio::post(threads_->pool, [job = std::move(job)]() mutable { job(); });
  return done.get();
}

}  // namespace skein
