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

// A thread adds its results to the total after this many records, which limits the memory for their commands.
constexpr std::uint64_t kRecordsPerPart = 32 * kSegmentRecords;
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
      total_.add(before, fold_part(*view, std::min(end, LogIndex{before.value() + kRecordsPerPart})));
    }
  }

  Result<ReplayedPart> fold_part(View& view, LogIndex end) {
    ReplayedPart part{view};
    ErasureCover cover{log_};
    for (const ErasedEarly& spec : part.first_state().erased_early())
      if (auto named = cover.check_spec(view.index(), spec.service_id, spec.version, LogIndex{spec.by}); !named)
        return named.refusal();
    while (view.index() < end) {
      const auto count = scan_next_records(log_, view.index(), end, [&](const Record& each) { part.fold(view, each); });
      if (!count) return count.refusal();
      if (!meter_.add(*count)) return Refusal{Errc::unavailable, "reading the log was stopped"};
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

ReplayPlan plan_replay(const PastReader& past, LogIndex last, std::size_t tasks) {
  const std::size_t threads =
      std::min({kReplayThreadsMax, std::size_t{std::thread::hardware_concurrency()}, kTasksInAllViews / (tasks + 1)});
  if (threads < 2) return {};
  const Result<std::vector<LogIndex>> unstored = past.unstored_segments(last);
  if (!unstored) return {};
  ReplayPlan plan{{}, [&past](LogIndex index) { return past.view_at(index); }, static_cast<unsigned>(threads)};
  for (std::uint64_t cut = kRecordsPerPart; cut < last.value(); cut += kRecordsPerPart)
    if (!std::ranges::binary_search(*unstored, LogIndex{cut})) plan.cuts.emplace_back(cut);
  return plan;
}

Result<Replayed> replay_all(const EventLog& log, LogIndex last, const LogWatch& watch, const ReplayPlan& plan) {
  const Result<std::shared_ptr<const Snapshot>> stored = beginning_of(log);
  if (!stored) return stored.refusal();
  View beginning = *stored ? View::from_snapshot(**stored) : View{};
  if (beginning.index() > last) return Refusal{Errc::unavailable, "records were dropped meanwhile; try again"};
  return Replay{log, std::move(beginning), last, watch, plan}.run();
}

}  // namespace skein
