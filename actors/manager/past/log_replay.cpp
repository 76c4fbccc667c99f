#include "actors/manager/past/log_replay.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "actors/manager/past/next_records.h"
#include "actors/manager/past/past_reader.h"
#include "actors/manager/past/replay_total.h"
#include "events/store/erasure_cover.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

// The thread of the earliest unfinished range adds its results after this many records, so errors are found early.
constexpr std::uint64_t kRecordsPerPart = 32 * kSegmentRecords;
// Each range loads a stored state first. Loading a task costs about as much as folding a record.
constexpr std::uint64_t kRangeRecordsPerTask = 32;
// A range that fills the buffer of commands has to wait, so only a log with few commands has ranges of several parts.
constexpr std::uint64_t kPartsPerRangeMax = 8;
// Each thread builds its own View. These limit the memory of all Views, and the time spent on building them.
constexpr std::size_t kReplayThreadsMax = 8;
constexpr std::size_t kTasksInAllViews = 400'000;

class Replay {
 public:
  Replay(const EventLog& log, View beginning, LogIndex last, const LogWatch& watch, ReplayPlan plan)
      : log_{log},
        first_{beginning.index()},
        beginning_{std::move(beginning)},
        last_{last},
        plan_{std::move(plan)},
        meter_{watch},
        total_{beginning_} {
    std::erase_if(plan_.cuts, [this](LogIndex cut) { return cut <= first_; });
  }

  Result<Replayed> run() {
    meter_.begin("records", last_.value() - first_.value());
    std::vector<std::thread> others;
    for (std::size_t i = 1; i < std::min<std::size_t>(plan_.threads, plan_.cuts.size() + 1); ++i)
      others.emplace_back([this] { work(); });
    work();
    for (std::thread& other : others) other.join();
    return total_.result();
  }

 private:
  void work() {
    for (std::size_t range = next_range_++; range <= plan_.cuts.size() && !total_.failed(); range = next_range_++)
      fold_range(range == 0 ? first_ : plan_.cuts[range - 1], range < plan_.cuts.size() ? plan_.cuts[range] : last_);
  }

  void fold_range(LogIndex after, LogIndex end) {
    Result<View> view = after == first_ ? Result<View>{std::move(beginning_)} : plan_.view_at(after);
    if (!view) return total_.add(after, view.refusal());
    while (view->index() < end && !total_.failed()) {
      const LogIndex before = view->index();
      total_.add(before, fold_part(*view, end));
    }
  }

  Result<ReplayedPart> fold_part(View& view, LogIndex end) {
    const LogIndex before = view.index();
    ReplayedPart part{view};
    ErasureCover cover{log_};
    for (const ErasedEarly& spec : part.first_state().erased_early())
      if (auto named = cover.check_spec(view.index(), spec.service_id, spec.version, LogIndex{spec.by}); !named)
        return named.refusal();
    const auto fold = [&](const auto& record) { part.fold(view, record); };
    const EventLog::RecordVisit visit{fold, fold};
    while (view.index() < end) {
      const auto count = scan_next_records(log_, view.index(), end, visit);
      if (!count) return count.refusal();
      if (!meter_.add(*count)) return Refusal{Errc::unavailable, "reading the log was stopped"};
      if (part.steps() >= plan_.buffered_steps_max) break;
      if (view.index().value() - before.value() >= kRecordsPerPart && total_.can_add_without_waiting(before)) break;
    }
    part.end(view);
    return part;
  }

  const EventLog& log_;
  const LogIndex first_;
  View beginning_;  // the state at first_, until its range takes it
  const LogIndex last_;
  ReplayPlan plan_;
  LogMeter meter_;
  std::atomic<std::size_t> next_range_ = 0;
  ReplayTotal total_;
};

}  // namespace

ReplayWork replay_work(const View& present, LogIndex after) {
  const auto& commands = present.remembered_commands();
  const std::uint64_t records = present.index().value() - (commands.empty() ? 0 : commands.front().index());
  return {after, present.index(), present.task_count(), records / std::max<std::size_t>(commands.size(), 1)};
}

std::vector<LogIndex> choose_replay_cuts(const ReplayWork& work, std::size_t threads,
                                         const std::vector<LogIndex>& unstored) {
  const std::uint64_t records = std::max(work.last, work.after).value() - work.after.value();
  const std::uint64_t parts = std::clamp<std::uint64_t>(work.records_per_command, 1, kPartsPerRangeMax);
  const std::uint64_t range_records_min =
      std::max<std::uint64_t>(parts * kRecordsPerPart, kRangeRecordsPerTask * work.tasks);
  const std::uint64_t ranges_per_thread = std::max<std::uint64_t>(1, records / (threads * range_records_min));
  const std::uint64_t ranges = std::min(threads * ranges_per_thread, records / kRecordsPerPart + 1);
  std::vector<LogIndex> cuts;
  for (std::uint64_t range = 1; range < ranges; ++range) {
    const LogIndex cut{(work.after.value() + records / ranges * range) / kSegmentRecords * kSegmentRecords};
    if (!std::ranges::binary_search(unstored, cut)) cuts.push_back(cut);
  }
  return cuts;
}

ReplayPlan plan_replay(const PastReader& past, const ReplayWork& work) {
  const std::size_t cores = std::thread::hardware_concurrency();
  const std::size_t threads = std::min({kReplayThreadsMax, cores, kTasksInAllViews / (work.tasks + 1)});
  if (threads < 2) return {};
  const Result<std::vector<LogIndex>> unstored = past.unstored_segments(work.last);
  if (!unstored) return {};
  return {choose_replay_cuts(work, threads, *unstored), [&past](LogIndex index) { return past.view_at(index); },
          static_cast<unsigned>(threads)};
}

Result<Replayed> replay_all(const EventLog& log, LogIndex last, const LogWatch& watch, const ReplayPlan& plan) {
  const Result<std::shared_ptr<const Snapshot>> stored = beginning_of(log);
  if (!stored) return stored.refusal();
  View beginning = *stored ? View::from_snapshot(**stored) : View{};
  if (beginning.index() > last) return Refusal{Errc::unavailable, "records were dropped meanwhile; try again"};
  return Replay{log, std::move(beginning), last, watch, plan}.run();
}

}  // namespace skein
