// Fold of ClockStepped: moves the times in the state so that no waiting period ends early or never, and so that no
// object is from the future (docs/dev/design/time.md).
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "events/domain/stamp.h"
#include "events/views/fold.h"

namespace skein {
namespace {

// Dates this close before the new time are renumbered, too, which makes room for ten million different ones.
constexpr std::int64_t kRenumbered_ns = 10'000'000;

// each_date replaces each date of a state by `change(date)`. Dates are shown to users, and compared with each other.
template <class State, class Map>
void each_stamp(State& state, const Map& change) {
  state.set_created_at_ns(change(state.created_at_ns()));
  state.set_updated_at_ns(change(state.updated_at_ns()));
}

template <class State, class Map>
void each_date(State& state, const Map& change) {
  each_stamp(state, change);
}

template <class Map>
void each_date(Cluster& cluster, const Map& change) {
  each_stamp(cluster, change);
  cluster.set_network_keys_at_ns(change(cluster.network_keys_at_ns()));
}

template <class Map>
void each_date(Service& service, const Map& change) {
  each_stamp(service, change);
  if (service.has_job_status())
    service.mutable_job_status()->set_last_execution_ns(change(service.job_status().last_execution_ns()));
  if (!service.has_update_status()) return;
  UpdateStatus& update = *service.mutable_update_status();
  update.set_started_at_ns(change(update.started_at_ns()));
  update.set_completed_at_ns(change(update.completed_at_ns()));
}

template <class Map>
void each_date(Task& task, const Map& change) {
  each_stamp(task, change);
  task.mutable_status()->set_at_ns(change(task.status().at_ns()));
}

class ClockStep {
 public:
  ClockStep(const ViewTables& tables, std::int64_t from_ns, std::int64_t to_ns)
      : tables_{tables}, from_ns_{from_ns}, to_ns_{to_ns} {
    if (goes_back()) collect_dates();
  }

  template <class State>
  State moved(State state) const {
    if (goes_back()) each_date(state, [this](std::int64_t date) { return renumbered(date); });
    move_periods(state);
    return state;
  }

  template <class State>
  void move_periods(State& /*has_none*/) const {}

  void move_periods(KeptContents& state) const {
    for (KeptContent& version : *state.mutable_kept()) version.set_until_ns(moved_mark(version.until_ns()));
  }

  // A token that was created while the time was ahead keeps its lifetime.
  void move_periods(AccessTokens& state) const {
    for (AccessToken& token : *state.mutable_access_tokens()) {
      if (!goes_back() || token.created_at_ns() <= to_ns_) continue;
      token.set_created_at_ns(moved_mark(token.created_at_ns()));
      token.set_expires_at_ns(moved_mark(token.expires_at_ns()));
    }
  }

  void move_periods(Alarms& state) const {
    for (AlarmSilence& silence : *state.mutable_silences())
      if (silence.until_ns() > from_ns_) silence.set_until_ns(moved_mark(silence.until_ns()));
  }

  void move_periods(ProblemList& open) const {
    for (Problem& problem : *open.mutable_problems()) problem.set_since_ns(std::min(problem.since_ns(), to_ns_));
  }

 private:
  bool goes_back() const { return to_ns_ < from_ns_; }

  void collect_dates() {
    const auto collect = [this](auto state) {
      each_date(state, [this](std::int64_t date) {
        if (date > to_ns_ - kRenumbered_ns) dates_.push_back(date);
        return date;
      });
    };
    if (tables_.cluster) collect(tables_.singletons.join(*tables_.cluster));
    each_table(tables_, [&](const AggregateRow&, const auto& table) {
      for (const auto& state : table.all()) collect(*state);
    });
    for (const TaskTable::Number task : tables_.tasks.all()) collect(*tables_.tasks.get(task));
    std::ranges::sort(dates_);
    dates_.erase(std::unique(dates_.begin(), dates_.end()), dates_.end());
  }

  // Future dates become the nanoseconds before the new time, in their order: it says which task is a slot's newest.
  std::int64_t renumbered(std::int64_t date) const {
    const auto at = std::ranges::lower_bound(dates_, date);
    return at == dates_.end() || *at != date ? date : to_ns_ - (dates_.end() - at);
  }

  // The start or the end of a waiting period moves with the clock. One that is in the past after a step back may have
  // been set by a correct clock, so it stays.
  std::int64_t moved_mark(std::int64_t mark) const {
    return mark == 0 || (goes_back() && mark <= to_ns_) ? mark : mark + (to_ns_ - from_ns_);
  }

  void move_periods(Node& node) const {
    node.set_down_since_ns(moved_mark(node.down_since_ns()));
    if (goes_back()) node.set_readmit_until_ns(moved_mark(node.readmit_until_ns()));
  }

  void move_periods(Task& task) const {
    if (goes_back() || task.start_not_before_ns() > from_ns_)
      task.set_start_not_before_ns(moved_mark(task.start_not_before_ns()));
    if (goes_back() || is_watched_by_update(task)) task.set_running_since_ns(moved_mark(task.running_since_ns()));
  }

  // --update-delay and --update-monitor count from running_since_ns.
  bool is_watched_by_update(const Task& task) const {
    const ServicePtr service = tables_.services().get(task.service_id());
    if (!service || task.status().state() != TASK_RUNNING || task.spec_version() != service->spec_version())
      return false;
    const UpdateStatus::State state = service->update_status().state();
    return state == UpdateStatus::UPDATING || state == UpdateStatus::ROLLBACK_STARTED;
  }

  const ViewTables& tables_;
  std::int64_t from_ns_;
  std::int64_t to_ns_;
  std::vector<std::int64_t> dates_;  // to be renumbered; sorted, each once
};

void note_set_back(std::vector<TimeSetBack>& set_back, const RecordHead& head) {
  while (!set_back.empty() && set_back.back().to_ns() >= head.at_ns) set_back.pop_back();
  set_back.emplace_back().set_index(head.index);
  set_back.back().set_to_ns(head.at_ns);
}

}  // namespace

// Revisions stay: nothing that a user has set changes.
void Fold::fold_clock_step(const ClockStepped& stepped) {
  if (head_.at_ns < tables_.at_ns) note_set_back(tables_.set_back, head_);
  const ClockStep step{tables_, stepped.from_ns(), head_.at_ns};
  const auto move_all = [&](const AggregateRow& row, auto& table) {
    for (const auto& before : table.all()) {
      auto after = step.moved(*before);
      if (same(after, *before)) continue;
      table.edit(before->id()) = std::move(after);
      change_of(row.kind, before->id()).state = table.get(before->id());
    }
  };
  if (tables_.cluster) {  // joined, because only the newest date of it and its singletons is stored
    const Cluster before = tables_.singletons.join(*tables_.cluster);
    if (Cluster after = step.moved(before); !same(after, before)) split_cluster(std::move(after));
  }
  each_table(tables_, move_all);
  for (const AggregateRow& row : singleton_rows())
    visit_singleton(row, [&]<class State>(Evolve<State>) {
      const StatePtr<State> before = tables_.singletons.get<State>();
      step.move_periods(tables_.singletons.edit<State>());
      const Object after{row.kind, tables_.singletons.of(row.kind)};
      if (!same(*after.as<State>(), *before)) change_of(row.kind, after.id()).state = after.state();
    });
  for (const TaskTable::Number task : tables_.tasks.all()) {
    const TaskPtr before = tables_.tasks.get(task);
    Task after = step.moved(*before);
    if (same(after, *before)) continue;
    tables_.tasks.edit(task) = std::move(after);
    tables_.tasks.edited(task);
    changes_.push_back(Change{Aggregate::task, before->id(), false, tables_.tasks.get(task)});
  }
}

}  // namespace skein
