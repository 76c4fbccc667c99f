#include "events/store/erasure_work.h"

#include <algorithm>
#include <optional>
#include <span>

#include "events/domain/erased_values.h"
#include "events/proto/history.pb.h"

namespace skein {
namespace {

constexpr std::size_t kErasedInOneCommit = 64;  // each may be in a block of its own, and appends wait for the commit

bool erase_task_error(Task& task, const ErasedInStates& erased) {
  return task.status().error_is_erasable() && erased.errors.contains(task.id()) && erase_error(*task.mutable_status());
}

bool erase_errors_in(Snapshot& state, const ErasedInStates& erased) {
  bool changed = false;
  for (Task& task : *state.mutable_tasks()) changed |= erase_task_error(task, erased);
  return changed;
}

bool erase_errors_in(StateDelta& state, const ErasedInStates& erased) {
  if (erased.errors.empty()) return false;
  bool changed = false;
  std::string tasks;
  std::string_view rest = state.tasks();
  Task task;
  for (std::uint32_t& size : *state.mutable_task_sizes()) {
    std::string bytes{rest.substr(0, size)};
    rest.remove_prefix(bytes.size());
    if (task.ParseFromString(bytes) && erase_task_error(task, erased)) {
      bytes = task.SerializeAsString();
      size = static_cast<std::uint32_t>(bytes.size());
      changed = true;
    }
    tasks += bytes;
  }
  state.set_tasks(std::move(tasks));
  return changed;
}

// State: Snapshot or StateDelta. Returns whether it has changed.
template <class State>
bool erase_in_state(State& state, const ErasedInStates& erased) {
  bool changed = erase_errors_in(state, erased);
  const auto erase = [&](ServiceSpec& spec, const std::string& service_id, std::uint64_t version) {
    if (const auto found = erased.versions.find({service_id, version}); found != erased.versions.end())
      changed |= erase_values(spec, found->second.first, found->second.second);
  };
  for (Service& service : *state.mutable_services()) {
    erase(*service.mutable_spec(), service.id(), service.spec_version());
    if (service.has_previous_spec())
      erase(*service.mutable_previous_spec(), service.id(), service.previous_spec_version());
  }
  for (SpecVersion& spec : *state.mutable_specs()) erase(*spec.mutable_spec(), spec.service_id(), spec.version());
  return changed;
}

SegmentStore::StateEdit erasing_edit(ErasedInStates erased, LogIndex last_erasure) {
  return [erased = std::move(erased), last_erasure](LogIndex index, std::string_view bytes) {
    StateDelta delta;
    const bool changed = index < last_erasure && delta.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
                         erase_in_state(delta, erased);
    return changed ? std::optional{delta.SerializeAsString()} : std::nullopt;
  };
}

}  // namespace

void ErasureWork::begin(std::vector<LogIndex> erasures) {
  CHECK(!erasures.empty());
  erasures_ = std::move(erasures);
  stage_ = Stage::records;
  taken_ = 0;
  records_.clear();
  changes_states_ = false;
  unknown_ = next_ = {};
}

Result<void> ErasureWork::step() {
  CHECK(!done());
  if (stage_ == Stage::records) return erase_records();
  if (stage_ == Stage::snapshots) return erase_in_next_snapshot();
  if (stage_ == Stage::states) return erase_in_next_states();
  if (stage_ == Stage::scrub_log) return resume(log_.scrub(), segments_ != nullptr ? Stage::scrub_states : Stage::done);
  return resume(segments_->scrub(), Stage::done);
}

Result<void> ErasureWork::resume(const Result<void>& outcome, Stage next_stage) {
  if (!outcome) return outcome;
  stage_ = next_stage;
  next_ = {};
  return {};
}

Result<void> ErasureWork::erase_records() {
  if (records_.empty() && taken_ < erasures_.size()) return take_next_erasure();
  if (records_.empty())
    return resume({}, changes_states_ || unknown_ != LogIndex{} ? Stage::snapshots : Stage::scrub_log);
  const std::size_t count = std::min(records_.size(), kErasedInOneCommit);
  if (auto erased = log_.erase_records(std::span{records_}.last(count), erasures_[taken_ - 1]); !erased) return erased;
  records_.resize(records_.size() - count);
  return {};
}

Result<void> ErasureWork::take_next_erasure() {
  const LogIndex index = erasures_[taken_];
  const Result<std::vector<RecordPtr>> read = log_.read(index, {1, 1});
  if (!read && read.refusal().code != Errc::not_found) return read.refusal();
  if (read && read->empty())
    return Refusal{Errc::unavailable, "record " + std::to_string(index.value()) + " is not stored yet"};
  ++taken_;
  if (!read) {
    unknown_ = index;
    return {};
  }
  for (const Event& event : read->front()->events()) {
    const ValuesErased& erasure = event.values_erased();
    for (const std::uint64_t record : erasure.records()) records_.emplace_back(record);
    const ErasedInStates::By by{index.value(), ValueEdition{erasure.edition()}};
    for (const std::uint64_t version : erasure.versions()) {
      ErasedInStates::By& first = erased_.versions.try_emplace({event.id(), version}, by).first->second;
      first = std::min(first, by);
    }
    erased_.errors.insert(erasure.error_tasks().begin(), erasure.error_tasks().end());
    changes_states_ |= !erasure.versions().empty() || !erasure.error_tasks().empty();
  }
  return {};
}

// A snapshot before an unknown erasure is also before the log's base, so no record can be folded onto it.
Result<void> ErasureWork::erase_in_next_snapshot() {
  const Result<std::vector<LogIndex>> all = log_.snapshots();
  if (!all) return all.refusal();
  const auto found = std::ranges::lower_bound(*all, next_);
  if (found == all->end() || *found >= erasures_.back()) {
    if (segments_ == nullptr) return resume({}, Stage::scrub_log);
    if (auto set = segments_->edit_new_states(erasing_edit(erased_, erasures_.back())); !set) return set;
    return resume(segments_->drop_states_before(unknown_), Stage::states);
  }
  if (*found < unknown_) return log_.drop_snapshot(*found);
  const Result<std::shared_ptr<const Snapshot>> stored = log_.snapshot_before(*found);
  if (!stored) return stored.refusal();
  if (Snapshot snapshot = *stored ? **stored : Snapshot{}; erase_in_state(snapshot, erased_)) {
    snapshot.clear_state_digest();  // it covered the values
    if (auto saved = save_snapshot(log_, snapshot); !saved) return saved;
  }
  next_ = next(*found);
  return {};
}

Result<void> ErasureWork::erase_in_next_states() {
  const Result<LogIndex> reached = segments_->edit_states(next_, erasures_.back());
  if (!reached) return reached.refusal();
  next_ = *reached;
  return next_ < erasures_.back() ? Result<void>{} : resume({}, Stage::scrub_log);
}

}  // namespace skein
