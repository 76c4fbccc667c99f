#include "actors/manager/past/replay_total.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "events/domain/task_steps.h"

namespace skein {

void ReplayedPart::fold(View& view, const Record& record) {
  view.advance(record);
  events_ += static_cast<std::uint64_t>(record.events_size());
  if (auto command = CommandMemory::command_of(record)) steps_.emplace_back(*std::move(command));
  for (const Event& event : record.events())
    if (event.has_state_digest_recorded()) steps_.emplace_back(event.state_digest_recorded());
  note_digest_if_due(view);
}

void ReplayedPart::fold(View& view, const TaskSteps& records) {
  events_ += records.steps.size();
  for (std::span<const TaskStep> rest = records.steps; !rest.empty();) {
    const std::uint64_t digest_index = (view.index().value() / kDigestEvery + 1) * kDigestEvery;
    const auto end =
        std::ranges::partition_point(rest, [&](const TaskStep& step) { return step.head.index <= digest_index; });
    view.advance(TaskSteps{{rest.begin(), end}});
    note_digest_if_due(view);
    rest = {end, rest.end()};
  }
}

void ReplayedPart::note_digest_if_due(const View& view) {
  if (view.index().value() % kDigestEvery == 0 && !view.lacks_values()) steps_.emplace_back(digest_of(view));
}

void ReplayedPart::end(const View& view) {
  after_ = digest_of(view);
  last_state_ = StateSummary::of(view);
}

ReplayTotal::ReplayTotal(const View& beginning)
    : beginning_{beginning.index()},
      reached_{ReplayedPart::digest_of(beginning)},
      reached_state_{StateSummary::of(beginning)} {
  for (const RememberedCommand& command : beginning.remembered_commands()) commands_.restore(command);
}

void ReplayTotal::add(LogIndex before, Result<ReplayedPart> part) {
  std::unique_lock lock{mutex_};
  added_.wait(lock, [&] { return is_turn_of(before); });
  if (refusal_) return;
  if (const Result<void> taken = part ? take(*part) : part.refusal(); !taken) refusal_ = taken.refusal();
  added_.notify_all();
}

bool ReplayTotal::can_add_without_waiting(LogIndex before) const {
  const std::lock_guard lock{mutex_};
  return is_turn_of(before);
}

bool ReplayTotal::failed() const {
  const std::lock_guard lock{mutex_};
  return refusal_.has_value();
}

Result<void> ReplayTotal::take(ReplayedPart& part) {
  if (!part.first_state_.agrees_with(reached_state_))
    return Refusal{
        Errc::fault,
        fmt::format(
            "the stored state at index {} differs from the state computed from the log, so answers about the past may "
            "be wrong. Stop this manager and delete the folder swarm/history in its data root; it is computed again",
            reached_.index.value())};
  for (ReplayedPart::Step& step : part.steps_)
    if (Result<void> taken = take(step); !taken) return taken;
  reached_ = part.after_;
  reached_state_ = std::move(part.last_state_);
  events_ += part.events_;
  return {};
}

Result<void> ReplayTotal::take(ReplayedPart::Step& step) {
  if (const auto* recorded = std::get_if<StateDigestRecorded>(&step)) return ledger_.compare(*recorded);
  if (const auto* own = std::get_if<ReplayedPart::OwnDigest>(&step))
    ledger_.keep(own->index, with_commands(own->without_commands));
  else
    commands_.note(std::get<RememberedCommand>(std::move(step)));
  return {};
}

std::string ReplayTotal::with_commands(DigestSum sum) const { return (sum += commands_.sum()).bytes(); }

Result<Replayed> ReplayTotal::result() const {
  if (refusal_) return *refusal_;
  return Replayed{reached_.index.value() - beginning_.value(), events_, with_commands(reached_.without_commands),
                  !reached_state_.erased_early().empty()};
}

}  // namespace skein
