#include "runtime/history/why_facts.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/plan/placement/constraint.h"
#include "actors/plan/service/cause_onset.h"
#include "events/domain/reasons.h"
#include "events/domain/service.h"
#include "events/views/event_targets.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/history/last_seen.h"

namespace skein {
namespace {

bool is_about_node(Cause::Kind kind) { return kind >= Cause::NODE_DRAINED && kind <= Cause::ROOM_FREED; }
bool is_about_task(Cause::Kind kind) { return kind >= Cause::TASK_ENDED && kind <= Cause::SLOT_FILLED; }

}  // namespace

const Event* first_event_of(const Record& record, const std::string& id) {
  const auto found = std::ranges::find(record.events(), id, &Event::id);
  return found == record.events().end() ? nullptr : &*found;
}

void LogFacts::note(const Refusal& refusal) {
  if (refusal.code == Errc::not_found)
    dropped_ = true;
  else if (!failure_)
    failure_ = refusal;
}

RecordPtr LogFacts::record(std::uint64_t index) {
  if (index == 0) return nullptr;
  const auto [known, is_new] = records_.try_emplace(index);
  if (!is_new) return known->second;
  const Result<RecordPtr> found = gateway_.record(LogIndex{index});
  if (found)
    known->second = *found;
  else
    note(found.refusal());
  return known->second;
}

std::vector<RecordPtr> LogFacts::records_about(const std::string& id, std::uint64_t first, std::uint64_t last) {
  std::vector<RecordPtr> found;
  first = std::max(first, gateway_.first_index().value());
  last = std::min(last, upto_);
  const auto tail = gateway_.tail(LogIndex{first});
  for (std::uint64_t at = first; at <= last && !gone_();) {
    const auto batch = tail->next(std::chrono::milliseconds{0});
    if (!batch) note(batch.refusal());
    if (!batch || batch->empty()) break;
    for (const RecordPtr& one : *batch)
      if (one->index() <= last && first_event_of(*one, id) != nullptr) found.push_back(one);
    at = batch->back()->index() + 1;
  }
  return found;
}

RecordPtr LogFacts::last_with(Event::BodyCase type, const std::string& id) {
  const Result<RecordPtr> found = last_record_with(gateway_, type, id, LogIndex{upto_}, gone_);
  if (!found) note(found.refusal());
  return found ? *found : nullptr;
}

std::uint64_t LogFacts::first_since(std::int64_t at_ns) {
  const Result<LogIndex> first = gateway_.first_since(WallTime{at_ns});
  if (first) return first->value();
  note(first.refusal());
  return gateway_.first_index().value();
}

bool LogFacts::read_state(std::uint64_t index, bool with_tasks, const std::function<void(const View&)>& reader) {
  if (++states_read_ > kStatesReadMax || gone_()) return false;
  if (index == 0) {
    reader(View{});
    return true;
  }
  const Moment moment{LogIndex{index}};
  const Result<void> done = with_tasks ? gateway_.read_at(moment, reader) : gateway_.read_specs_at(moment, reader);
  if (!done) note(done.refusal());
  return static_cast<bool>(done);
}

NodePtr LogFacts::node_at(std::uint64_t index, const std::string& id) {
  NodePtr node;
  read_state(index, false, [&](const View& view) { node = view.node(id); });
  return node;
}

std::vector<std::string> LogFacts::unmet_constraints(const Task& task) {
  std::vector<std::string> unmet;
  if (reasons::of(task.status()) != TaskStatus::NO_SUITABLE_NODE) return unmet;
  read_state(upto_, true, [&](const View& view) {
    const SpecPtr spec = view.task(task.id()) ? view.spec_of(task) : nullptr;
    if (!spec) return;
    std::vector<NodePtr> nodes = view.nodes();
    std::erase_if(nodes, [](const NodePtr& node) {
      return node->status().state() != NodeStatus::READY || node->spec().availability() != NodeSpec::ACTIVE;
    });
    for (const std::string& text : spec->spec().task().placement().constraints()) {
      Placement alone;
      alone.add_constraints(text);
      const plan::Constraints one{alone};
      if (std::ranges::none_of(nodes, [&one](const NodePtr& node) { return one.satisfied_by(*node); }))
        unmet.push_back(text);
    }
  });
  return unmet;
}

TaskStatus LogFacts::shown_status(const Task& task) {
  TaskStatus status = task.status();
  hide_like_records(gateway_, status);
  return status;
}

KnownTask LogFacts::task_at(std::uint64_t index, const std::string& id) {
  KnownTask known;
  if (id.empty()) return known;
  const auto take = [&](const View& view) {
    const TaskPtr task = view.task(id);
    if (task && task->revision() <= index) known = {task, view.spec_of(*task)};
  };
  gateway_.read(take);  // enough if the task has not changed since
  if (!known.task) read_state(index, true, take);
  return known;
}

std::uint64_t LogFacts::removal(control::Kind kind, const std::string& id) {
  const Result<LogIndex> found = removal_of(gateway_, kind, id, kOpenEnd, gone_);
  if (!found) note(found.refusal());
  if (found && found->value() == 0 && gateway_.first_index().value() > 1) dropped_ = true;
  return found ? found->value() : 0;
}

std::string LogFacts::name_of(Aggregate kind, const std::string& id, std::uint64_t seen_at) {
  const auto [known, is_new] = names_.try_emplace(id);
  std::string& name = known->second;
  if (!is_new) return name;
  const auto take = [&](const View& view) {
    if (const Object object = view.object(kind, id)) name = object.name();
  };
  gateway_.read(take);
  if (name.empty() && seen_at != 0) read_state(seen_at, false, take);
  if (name.empty())
    if (const std::uint64_t removed = removal(static_cast<control::Kind>(row_of(kind).listed_as), id); removed != 0)
      read_state(removed - 1, false, take);
  if (name.empty()) name = id.substr(0, kPrintedIdSize);
  return name;
}

std::string LogFacts::name_of(const KnownTask& known) {
  const Task& task = *known.task;
  if (!known.spec) return task.id().substr(0, kPrintedIdSize);
  const ServiceSpec& spec = known.spec->spec();
  return spec.name() + "." +
         (service::is_global(spec) ? name_of(Aggregate::node, task.node_id()) : std::to_string(task.slot()));
}

std::uint64_t LogFacts::onset(const CauseQuestion& question) {
  if (question.kind == Cause::NODE_REMOVED) return removal(control::NODES, question.object);
  if (question.kind == Cause::SERVICE_REMOVED) return removal(control::SERVICES, question.service_id);
  if (!plan::has_onset(question.kind)) return 0;
  const bool of_task = is_about_task(question.kind);
  std::vector<AnyState> kept;
  const auto state_at = [&](std::uint64_t index) -> std::optional<plan::Circumstances> {
    ServicePtr service;
    NodePtr node;
    TaskPtr task;
    const bool was_read = read_state(index, of_task, [&](const View& view) {
      service = view.service(question.service_id);
      node = view.node(question.object);
      if (of_task) task = view.task(question.object);
    });
    if (!was_read) return std::nullopt;
    kept.insert(kept.end(), {service, node, task});
    return plan::Circumstances{service.get(), node.get(), task.get()};
  };
  const std::optional<plan::Circumstances> seen = state_at(question.revision);
  if (!seen) return 0;
  return plan::onset_of(question.kind, question.position, *seen,
                        [&](std::uint64_t index, const plan::Circumstances&) { return state_at(index - 1); });
}

FoundCause LogFacts::find(const CauseQuestion& question) {
  return {question.kind, question.object, question.service_id, record(onset(question))};
}

// Of a record whose new tasks have different causes (actors/plan/service/task_batches.h).
std::string LogFacts::implied_object(const Record& decision, const Task& task) {
  const Cause::Kind kind = decision.origin().cause().kind();
  const Event* event = first_event_of(decision, task.id());
  if (event == nullptr || !event->has_task_created()) return {};
  if (is_about_task(kind)) return task.replaces();
  if (!is_about_node(kind) || !event->task_created().node_id().empty()) return event->task_created().node_id();
  const KnownTask before = task_at(decision.index(), task.replaces());
  return before.task ? before.task->node_id() : std::string{};
}

TaskPtr LogFacts::newest_in_slot(std::uint64_t index, const Task& successor) {
  TaskPtr newest;
  read_state(index, true, [&](const View& view) {
    const ServicePtr service = view.service(successor.service_id());
    const bool by_node = service && service::is_global(service->spec());
    for (const TaskPtr& task : by_node ? view.tasks_on_node(successor.node_id())
                                       : view.tasks_in_slot(successor.service_id(), successor.slot()))
      if (task->service_id() == successor.service_id() && (!newest || task->created_at_ns() > newest->created_at_ns()))
        newest = task;
  });
  return newest;
}

FoundCause LogFacts::latest_needed(FoundCause latest, const Record& creation, const Task& task) {
  const std::uint64_t revision = creation.origin().cause().revision();
  const TaskPtr before = newest_in_slot(revision, task);
  if (!before) return latest;
  for (const int number : creation.origin().cause().also_needed()) {
    const auto kind = static_cast<Cause::Kind>(number);
    FoundCause other =
        find({kind, is_about_task(kind) ? before->id() : before->node_id(), task.service_id(), revision});
    if (other.record && (!latest.record || other.record->index() > latest.record->index())) latest = std::move(other);
  }
  return latest;
}

FoundCause LogFacts::cause_of(const Record& decision, const std::string& service_id, const Task* task) {
  const Cause& cause = decision.origin().cause();
  CauseQuestion question{cause.kind(), cause.object(), service_id, cause.revision(), cause.position()};
  const bool has_object = is_about_node(cause.kind()) || is_about_task(cause.kind());
  if (task != nullptr && has_object && question.object.empty()) question.object = implied_object(decision, *task);
  if (has_object && question.object.empty()) return {};
  if (const std::uint64_t index = decision.origin().cause_index(); index != 0)
    return {question.kind, question.object, service_id, index < decision.index() ? record(index) : nullptr};
  if (const Event* event = task == nullptr ? nullptr : first_event_of(decision, task->id());
      event != nullptr && cause.kind() == Cause::SCALED_UP)
    question.position += static_cast<std::uint64_t>(std::ranges::find(decision.events(), task->id(), &Event::id) -
                                                    decision.events().begin());
  const FoundCause found = find(question);
  return task == nullptr || cause.also_needed().empty() ? found : latest_needed(found, decision, *task);
}

}  // namespace skein
