#include "runtime/history/why_narrator.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "actors/plan/service/slots.h"
#include "events/domain/reasons.h"
#include "events/views/event_targets.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/event_words.h"

namespace skein {
namespace {

constexpr int kCausesDeep = 4;  // causes of causes in one sentence
// A node logs an access by itself, so it may stand in the log before or after the end of the task.
constexpr std::uint64_t kSignalRecords = 256;
constexpr std::int64_t kSignalBefore_ns = 60'000'000'000;
constexpr std::int64_t kSignalLogged_ns = 10'000'000'000;
constexpr std::array<std::string_view, 4> kSignalActions{"container kill", "container stop", "container restart",
                                                         "container rm"};

}  // namespace

std::string time_words(std::int64_t at_ns) {
  const std::string text = rfc3339(WallTime{at_ns});
  return text.substr(0, 10) + " " + text.substr(11, 8) + "Z";
}

std::string person_words(const Origin& origin) {
  if (origin.principal().empty()) return "an unknown user";
  const std::string name{person_of(origin.principal())};
  return origin.acting_as().empty() ? name : fmt::format("{} as {}", name, person_of(origin.acting_as()));
}

std::string reason_words(const Origin& origin) { return origin.reason().empty() ? "" : " (" + origin.reason() + ")"; }

EndWords end_words(const TaskStatus& status, const std::string& node_name) {
  const std::string where = node_name.empty() ? "" : " on " + node_name;
  const std::string error = status.error().empty() ? "" : " (" + status.error() + ")";
  switch (status.state()) {
    case TASK_COMPLETE:
      return {"exited" + where, " (exit code 0)"};
    case TASK_REJECTED:
      return {"could not start" + where, error};
    case TASK_ORPHANED:
      return {"was given up" + where, " (" + status.message() + ")"};
    case TASK_FAILED:
      if (reasons::of(status) == TaskStatus::UNHEALTHY) return {"failed its health check" + where, ""};
      if (status.oom_killed()) return {"ran out of memory" + where, ""};
      if (reasons::of(status) == TaskStatus::NON_ZERO_EXIT)
        return {"failed" + where, fmt::format(" (exit code {})", status.exit_code())};
      return {"failed" + where, error};
    default:
      return {"ended" + where, error};
  }
}

control::ExplainedStep& Narrator::add_step(const Record& record, const Event& event, std::string text) {
  const auto [at, is_new] = steps_.try_emplace({record.index(), static_cast<int>(event.body_case())});
  control::ExplainedStep& step = at->second;
  if (!is_new) return step;
  step.set_index(record.index());
  step.set_at_ns(record.at_ns());
  step.set_type(event_type(event));
  step.set_text(std::move(text));
  return step;
}

void Narrator::add_note(std::string text) {
  if (std::ranges::find(explanation_.notes(), text) == explanation_.notes().end())
    explanation_.add_notes(std::move(text));
}

void Narrator::add_end_of_task(const Record& record, const KnownTask& known) {
  const std::string& node = known.task->node_id();
  for (const Event& event : record.events()) {
    if (event.id() != known.task->id()) continue;
    if (event.has_task_observed()) {
      const EndWords words =
          end_words(event.task_observed().status(), node.empty() ? "" : facts_.name_of(Aggregate::node, node));
      add_step(record, event, facts_.name_of(known) + " " + words.verb + words.detail);
    }
    if (!event.has_task_failure_described()) continue;
    const TaskFailureDescribed& failure = event.task_failure_described();
    control::ExplainedStep& step = add_step(record, event, what_happened(event));
    step.clear_details();
    if (!failure.health_output().empty()) step.add_details("health check: " + failure.health_output());
    for (const OutputLine& line : failure.output())
      step.add_details((line.error_stream() ? "stderr: " : "stdout: ") + line.text());
  }
}

RecordPtr Narrator::signal_before(const Record& end, const std::string& task_id) {
  const auto signals = [&](const Event& event) {
    const AccessLogged& access = event.access_logged();
    return event.id() == task_id && access.refusal().empty() &&
           std::ranges::find(kSignalActions, access.action()) != kSignalActions.end();
  };
  const std::uint64_t first = end.index() - std::min(end.index(), kSignalRecords);
  for (const RecordPtr& record : facts_.records_about(task_id, first, end.index() + kSignalRecords)) {
    const std::int64_t later_ns = record->at_ns() - end.at_ns();
    if (later_ns >= -kSignalBefore_ns && later_ns <= kSignalLogged_ns && std::ranges::any_of(record->events(), signals))
      return record;
  }
  return nullptr;
}

std::string Narrator::end_clause(const Record& record, const std::string& task_id) {
  const KnownTask known = facts_.task_at(record.index(), task_id);
  if (!known.task) return "a task ended at " + time_words(record.at_ns());
  add_end_of_task(record, known);
  const Task& task = *known.task;
  const EndWords words = end_words(facts_.shown_status(task),
                                   task.node_id().empty() ? "" : facts_.name_of(Aggregate::node, task.node_id()));
  constexpr std::int64_t kLateReport_ns = 10 * kSecondNs;
  const std::int64_t ended_ns = task.status().at_ns();
  std::string when = time_words(record.at_ns());
  if (ended_ns != 0 && record.at_ns() - ended_ns > kLateReport_ns)
    when = fmt::format("{}, reported at {}", time_words(ended_ns), when);
  std::string text = fmt::format("{} at {}{}", words.verb, when, words.detail);
  const RecordPtr signal = plan::wanted(task) ? signal_before(record, task_id) : nullptr;
  if (!signal) return text;
  for (const Event& event : signal->events()) {
    const std::string& action = event.access_logged().action();
    if (event.id() != task_id || std::ranges::find(kSignalActions, action) == kSignalActions.end()) continue;
    const std::string done = fmt::format("{} ran \"{}\" on ", person_words(signal->origin()), action);
    add_step(*signal, event, done + facts_.name_of(known) + reason_words(signal->origin()));
    causes_.insert(signal->index());
    return text + ", after " + done + "it" + reason_words(signal->origin());
  }
  return text;
}

std::string Narrator::room_clause(const Record& record) {
  const KnownTask known = facts_.task_at(record.index(), record.events(0).id());
  if (!known.task) return "another task had left its node";
  const Task& task = *known.task;
  std::string text = facts_.name_of(known) + " " + end_clause(record, task.id());
  if (plan::wanted(task) || plan::ended_by_itself(task)) return text;
  const std::string stopped = clause(facts_.find({Cause::TASK_STOPPED, task.id(), task.service_id(), task.revision()}));
  return stopped.empty() ? text : text + ", because " + stopped;
}

std::string Narrator::dependency_clause(const FoundCause& cause) {
  std::string text = "service " + facts_.name_of(Aggregate::service, cause.object) + " was up";
  if (!cause.record) return text;
  add_step(*cause.record, cause.record->events(0), text);
  return text + " at " + time_words(cause.record->at_ns());
}

std::string Narrator::clause_without_record(const FoundCause& cause) {
  const auto node = [&] { return facts_.name_of(Aggregate::node, cause.object); };
  const auto service = [&] { return facts_.name_of(Aggregate::service, cause.service_id); };
  switch (cause.kind) {
    case Cause::NODE_DRAINED:
      return node() + " was drained";
    case Cause::NODE_DOWN:
      return node() + " was down";
    case Cause::NODE_REMOVED:
      return node() + " was removed";
    case Cause::NODE_EXCLUDED:
      return node() + " did not meet the constraints of " + service();
    case Cause::NODE_ELIGIBLE:
      return node() + " could take a task of " + service();
    case Cause::NODE_RESOURCES:
      return node() + " lacked the resources that were reserved";
    case Cause::ROOM_FREED:
      return "several tasks had ended on " + node();
    case Cause::SCALED_UP:
      return service() + " had fewer tasks than replicas";
    case Cause::SCALED_DOWN:
      return service() + " had more tasks than replicas";
    case Cause::SPEC_CHANGED:
      return service() + " had a new spec";
    case Cause::SERVICE_REMOVED:
      return service() + " was removed";
    case Cause::JOB_RUN:
      return "a run of " + service() + " had begun";
    case Cause::REBALANCE:
      return service() + " was rebalanced (skein.rebalance)";
    case Cause::CANARY:
      return service() + " had a canary";
    case Cause::VOLUME_MOVED:
      return "a volume of " + service() + " had another node";
    case Cause::VOLUME_STOPS:
      return "a volume was being moved, restored or drained";
    case Cause::TASK_ENDED:
      return "an earlier task had ended";
    case Cause::TASK_STOPPED:
      return "an earlier task was stopped";
    case Cause::TASK_REPLACED:
    case Cause::SLOT_FILLED:
      return "another task filled its slot";
    default:
      return {};
  }
}

// A task that is stopped or created is the leader's own decision, which has a cause itself.
FoundCause Narrator::original_of(FoundCause cause) {
  for (int depth = 0; depth < kCausesDeep; ++depth) {
    const bool is_decision = cause.kind == Cause::TASK_STOPPED || cause.kind == Cause::TASK_REPLACED;
    if (!is_decision || !cause.record) break;
    const KnownTask known = facts_.task_at(cause.record->index(), cause.object);
    if (!known.task || !cause.record->origin().has_cause()) return {cause.kind, cause.object, cause.service_id};
    causes_.insert(cause.record->index());
    cause = facts_.cause_of(*cause.record, cause.service_id, known.task.get());
  }
  return cause;
}

std::string Narrator::clause(const FoundCause& direct) {
  if (depth_ == kCausesDeep) return {};
  ++depth_;
  const FoundCause cause = original_of(direct);
  const bool has_record = cause.record && !cause.record->events().empty() && cause.kind != Cause::NEXT_STEP &&
                          cause.kind != Cause::TASK_STOPPED && cause.kind != Cause::TASK_REPLACED;
  if (has_record) causes_.insert(cause.record->index());
  std::string text;
  if (cause.kind == Cause::DEPENDENCY_UP) {
    text = dependency_clause(cause);
  } else if (!has_record) {
    text = clause_without_record(cause);
  } else if (cause.kind == Cause::ROOM_FREED) {
    text = room_clause(*cause.record);
  } else if (cause.kind == Cause::TASK_ENDED) {
    const KnownTask known = facts_.task_at(cause.record->index(), cause.object);
    const std::string name = cause.object == subject_ ? "it" : known.task ? "task " + facts_.name_of(known) : "";
    text = name + (name.empty() ? "" : " ") + end_clause(*cause.record, cause.object);
  } else {
    const bool by_object = first_event_of(*cause.record, cause.object) != nullptr && !cause.object.empty();
    text = deed(*cause.record, by_object ? cause.object : cause.service_id, cause.kind);
  }
  --depth_;
  return text;
}

std::string Narrator::main_clause(const FoundCause& direct) {
  const FoundCause cause = original_of(direct);
  if (!explanation_.has_cause_kind()) {
    explanation_.set_cause_kind(cause.kind);
    explanation_.set_cause_index(cause.record ? cause.record->index() : 0);
  }
  return clause(cause);
}

control::Explanation Narrator::finish(std::string sentence) {
  if (facts_.met_dropped_records())
    add_note("The chain of causes ends where the log begins: older records were dropped.");
  if (facts_.gave_up())
    add_note(fmt::format("The search for a cause was ended after {} earlier states.", kStatesReadMax));
  explanation_.set_sentence(std::move(sentence) + ".");
  for (auto& [key, step] : steps_) *explanation_.add_steps() = std::move(step);
  return std::move(explanation_);
}

}  // namespace skein
