#include "runtime/history/why_story.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "actors/plan/service/roll_out.h"
#include "events/domain/canary.h"
#include "events/domain/node_shutdown.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "runtime/api/json/enum_names.h"

namespace skein {
namespace {

constexpr std::size_t kUsersNamed = 5;
constexpr std::size_t kStackChangesListed = 20;

// `lead` and what the record did to the object; nothing if the record was dropped.
std::string with_deed(Narrator& narrator, const char* lead, std::uint64_t index, const std::string& id) {
  const RecordPtr record = narrator.facts().record(index);
  return record ? lead + narrator.deed(*record, id) : "";
}

std::string lack_clause(Narrator& narrator, const ServiceStanding& standing) {
  using Lacks = ServiceStanding::Lack;
  if (standing.lack == Lacks::no_node) return "no node that meets its constraints is ready and active";
  if (standing.lack == Lacks::no_task) return "the leader has not created the others yet";
  LogFacts& facts = narrator.facts();
  const Task& task = *standing.witness.task;
  const std::string name = facts.name_of(standing.witness);
  if (standing.lack == Lacks::waits) {
    if (const RecordPtr held = facts.record(task.revision()); held && first_event_of(*held, task.id()) != nullptr)
      narrator.add_step(*held, *first_event_of(*held, task.id()), name + " waits: " + task.status().error());
    return name + " " + waiting_words(narrator, task);
  }
  if (standing.lack == Lacks::starts)
    return task.node_id().empty() ? name + " has no node yet"
                                  : name + " is starting on " + facts.name_of(Aggregate::node, task.node_id());
  if (standing.lack == Lacks::node_down)
    return fmt::format("{} is on {}, which is down", name, facts.name_of(Aggregate::node, task.node_id()));
  const std::string end =
      narrator.main_clause(facts.find({Cause::TASK_ENDED, task.id(), task.service_id(), task.revision()}));
  return end + (standing.lack == Lacks::not_restarted ? ", and was not restarted" : "");
}

std::string progress_words(const ServiceStanding& standing) {
  const ServiceSpec& spec = standing.service->spec();
  const ServiceCounts& counts = standing.counts;
  if (!service::is_job(spec)) return fmt::format("{} runs {} of {} tasks", spec.name(), counts.running, counts.desired);
  if (service::cron_of(spec) && standing.service->job_status().iteration() == 0 &&
      counts.running + counts.completed == 0 && standing.lack == ServiceStanding::Lack::none)
    return "job " + spec.name() + " waits for the first time of its schedule";
  const std::string of =
      spec.has_replicated_job() ? fmt::format(" of {}", spec.replicated_job().total_completions()) : "";
  return fmt::format("job {} has completed {}{} tasks and runs {}", spec.name(), counts.completed, of, counts.running);
}

std::string paused_words(Narrator& narrator, const Service& service) {
  if (!plan::is_paused(service)) return {};
  const RecordPtr paused = narrator.facts().record(service.revision());
  const std::string cause = paused && paused->origin().has_cause()
                                ? narrator.clause(narrator.facts().cause_of(*paused, service.id(), nullptr))
                                : "";
  if (cause.empty()) return "; " + service.update_status().message();
  const bool is_rollback = service.update_status().state() == UpdateStatus::ROLLBACK_PAUSED;
  return fmt::format("; its {} is paused because {}", is_rollback ? "rollback" : "update", cause);
}

// That of a service that was rolled back is part of the rollback's cause.
std::string canary_words(const Service& service) {
  const Canary& canary = service.canary();
  const bool is_told = canary.phase() == Canary::FAILED && !canary.active();
  return service.has_canary() && !is_told ? "; " + canary::words(canary) : "";
}

std::string omitted_words(const std::vector<NodePtr>& nodes) {
  if (nodes.empty()) return {};
  const Node& node = *nodes.front();
  const char* state = node.spec().availability() == NodeSpec::PAUSE ? "paused" : "drained";
  if (node.status().state() == NodeStatus::DOWN) state = "down";
  if (nodes.size() == 1) return fmt::format("; {} has no task because it is {}", object_name(node), state);
  return fmt::format("; {} nodes that are not ready and active have no task, such as {}, which is {}", nodes.size(),
                     object_name(node), state);
}

std::string images_words(const ServiceStanding& standing) {
  if (standing.images < 2) return {};
  return fmt::format("; its nodes have started {} different images under the name {}", standing.images,
                     standing.service->spec().task().container().image());
}

std::string service_story(Narrator& narrator, const ServiceStanding& standing) {
  const Service& service = *standing.service;
  const char* has_spec = plan::is_rolling(service) ? ", and is being updated to the spec that it got when "
                                                   : ", with the spec that it got when ";
  const std::string lacks_spec = fmt::format(", but {} of them without the spec that it got when ", standing.outdated);
  const std::string spec =
      with_deed(narrator, standing.outdated > 0 ? lacks_spec.c_str() : has_spec, service.spec_version(), service.id());
  std::string cause;
  if (standing.lack != ServiceStanding::Lack::none) {
    cause = lack_clause(narrator, standing);
  } else if (service.spec().has_replicated() && standing.counts.desired == 0) {
    const FoundCause scaled = narrator.facts().find({Cause::SCALED_DOWN, {}, service.id(), service.revision(), 1});
    if (scaled.record) cause = narrator.main_clause(scaled);
  }
  const bool has_successor = standing.lack == ServiceStanding::Lack::none && standing.witness.task;
  const std::string next = has_successor
                               ? fmt::format("; the next task of {} {}", narrator.facts().name_of(standing.witness),
                                             waiting_words(narrator, *standing.witness.task))
                               : "";
  const std::string later =
      standing.paused_node ? "; " + object_name(*standing.paused_node) + " is paused, and is updated when it is active"
                           : "";
  return progress_words(standing) + (cause.empty() ? spec : " because " + cause) + next + later +
         omitted_words(standing.omitted) + paused_words(narrator, service) + canary_words(service) +
         images_words(standing);
}

std::string node_story(Narrator& narrator, const Node& node, const std::string& joined) {
  const auto because = [&](Cause::Kind kind) {
    const FoundCause cause = narrator.facts().find({kind, node.id(), {}, node.revision()});
    return cause.record ? narrator.main_clause(cause) : "";
  };
  const bool is_down = node.status().state() == NodeStatus::DOWN;
  const std::string down = is_down ? because(Cause::NODE_DOWN) : "";
  const std::string_view state =
      node::is_shutting_down(node.status()) ? "shutting down" : name_of(node.status().state());
  std::string text = fmt::format("{} is {}{}", node.description().hostname(), state, down.empty() ? "" : ": " + down);
  if (node.spec().availability() == NodeSpec::ACTIVE) {
    if (is_down) return text;
    const FoundCause since = narrator.facts().find({Cause::NODE_DRAINED, node.id(), {}, node.revision()});
    const Event* event = since.record ? first_event_of(*since.record, node.id()) : nullptr;
    const bool was_activated = event != nullptr && event->has_node_spec_changed();
    return text + " and active" +
           (was_activated ? " because " + narrator.deed(*since.record, node.id(), since.kind) : "") +
           (joined.empty() ? "" : "; " + joined);
  }
  const std::string set = because(Cause::NODE_DRAINED);
  return text + (is_down ? "; it is " : " and ") +
         (node.spec().availability() == NodeSpec::DRAIN ? "drained" : "paused") +
         (set.empty() ? "" : " because " + set);
}

std::string users_words(const std::vector<std::string>& users) {
  if (users.empty()) return "no service uses it";
  const std::span named{users.data(), std::min(users.size(), kUsersNamed)};
  const std::string more = users.size() > named.size() ? fmt::format(" and {} more", users.size() - named.size()) : "";
  return fmt::format("it is used by {}{}", fmt::join(named, ", "), more);
}

std::string stack_story(Narrator& narrator, const WhySubject& stack) {
  const std::vector<std::uint64_t>& changes = stack.removals.empty() ? stack.known : stack.removals;  // newest first
  for (std::size_t at = 0; at < std::min(changes.size(), kStackChangesListed); ++at)
    with_deed(narrator, "", changes[at], {});
  if (!stack.removals.empty())
    return "stack " + stack.name + " does not exist" +
           with_deed(narrator, "; its last part went when ", stack.removals.front(), {});
  const auto lacks = [](const ServiceStanding& one) {
    return one.lack != ServiceStanding::Lack::none || plan::is_paused(*one.service);
  };
  const auto first = std::ranges::find_if(stack.services, lacks);
  if (first != stack.services.end())
    return fmt::format("stack {} is not as specified in {} of {} services: {}", stack.name,
                       std::ranges::count_if(stack.services, lacks), stack.services.size(),
                       service_story(narrator, *first));
  const std::string state =
      stack.services.empty() ? "has no services" : fmt::format("runs {0} of {0} services", stack.services.size());
  return fmt::format("stack {} {}{}", stack.name, state,
                     with_deed(narrator, "; it last changed when ", stack.last, {}));
}

}  // namespace

std::string object_story(Narrator& narrator, const WhySubject& subject, const WhyLife& life) {
  if (subject.kind == Aggregate::unknown) return stack_story(narrator, subject);
  const RecordPtr creation = life.records.empty() ? nullptr : life.records.front();
  const std::string created = creation ? narrator.deed(*creation, subject.id) : "";
  const std::string called = fmt::format("{} {}", aggregate_name(subject.kind), subject.name);
  if (!subject.removals.empty())
    return called + " does not exist" + with_deed(narrator, " because ", subject.removals.front(), subject.id);
  if (subject.node) return node_story(narrator, *subject.node, created);
  if (!subject.services.empty()) return service_story(narrator, subject.services.front());
  if (subject.kind == Aggregate::volume)
    return fmt::format("{}{}; {}", volume_story(narrator, subject), created.empty() ? "" : "; " + created,
                       users_words(subject.users));
  const bool was_changed = !creation || creation->index() != subject.last;
  return fmt::format("{} exists{}{}; {}", called, created.empty() ? "" : " because " + created,
                     was_changed ? with_deed(narrator, "; ", subject.last, subject.id) : "",
                     users_words(subject.users));
}

}  // namespace skein
