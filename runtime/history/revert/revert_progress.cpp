#include <chrono>
#include <map>
#include <utility>

#include "actors/plan/revert/revert_check.h"
#include "actors/plan/revert/revert_run.h"
#include "events/domain/service.h"
#include "runtime/history/revert/revert_request.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kRevertLookEvery{
    500};  // whether the caller is there, and what the revert waits for

RevertReply progress_of(const Record& record, const RevertStep& step) {
  RevertReply reply;
  RevertProgress& progress = *reply.mutable_progress();
  progress.set_index(record.index());
  progress.set_text(plan::step_text(step));
  progress.set_name(step.name());
  const Command& command = step.command();
  progress.set_restores_volume(command.has_restore_volume());
  const ServiceSpec& spec =
      command.has_create_service() ? command.create_service().spec() : command.update_service().spec();
  if (spec.name().empty() || service::is_job(spec)) return reply;
  for (const Event& event : record.events())
    if (aggregate_of(event) == Aggregate::service) progress.set_service_id(event.id());
  return reply;
}

std::string awaited_by_revert(Gateway& gateway, const RevertSteps& steps) {
  plan::RevertMove move;
  gateway.read([&](const View& view) { move = plan::next_revert_move(view, steps, std::nullopt); });
  return move.kind == plan::RevertMove::Kind::wait ? "waiting for " + move.text : std::string{};
}

}  // namespace

Result<std::uint64_t> begin_revert(Gateway& gateway, PreparedRevert& revert, const RevertRequest& request,
                                   const Caller& caller, Rng& rng) {
  if (!revert.plan.refusals().empty())
    return Refusal{Errc::failed_precondition, revert.plan.refusals(0) + "; nothing was changed"};
  if (revert.steps.steps().empty() || revert.plan.digest() != request.confirmed())
    return Refusal{
        Errc::out_of_sequence,
        "objects have changed since the plan was shown, so it is not the same any more; nothing was changed"};
  for (RevertStep& step : *revert.steps.mutable_steps()) step.mutable_command()->set_id(random_id(rng));
  Command command;
  command.set_id(request.id());
  *command.mutable_begin_revert()->mutable_intent() = revert.intent;
  command.mutable_begin_revert()->set_steps(revert.steps.SerializeAsString());
  const Outcome outcome = gateway.submit(std::move(command), caller);
  if (outcome.code() == 0) return outcome.index();
  return Refusal{static_cast<Errc>(outcome.code()), outcome.text()};
}

Result<void> follow_revert(Gateway& gateway, std::uint64_t begun, const RevertSteps& steps, const RevertSink& sink) {
  std::map<std::string, const RevertStep*> by_command;
  for (const RevertStep& step : steps.steps()) by_command.emplace(step.command().id(), &step);
  const std::unique_ptr<LogTail> tail = gateway.tail(LogIndex{begun + 1});
  std::string awaited;
  while (!sink.gone()) {
    const Result<std::vector<RecordPtr>> records = tail->next(kRevertLookEvery);
    if (!records) return records.refusal();
    RevertReply reply;
    for (const RecordPtr& record : *records) {
      const auto step = by_command.find(record->origin().command_id());
      if (step != by_command.end() && !sink.send(progress_of(*record, *step->second))) return {};
      for (const Event& event : record->events())
        if (event.revert_ended().begun_index() == begun) *reply.mutable_ended() = event.revert_ended();
    }
    if (reply.has_ended()) {
      sink.send(reply);
      return {};
    }
    if (!records->empty()) continue;
    reply.mutable_progress()->set_text(awaited_by_revert(gateway, steps));
    const bool is_news = std::exchange(awaited, reply.progress().text()) != reply.progress().text();
    if (is_news && !awaited.empty() && !sink.send(reply)) return {};
  }
  return {};
}

}  // namespace skein
