#include "tools/skein/client/filtered_answer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "events/base/text_encoding.h"
#include "runtime/query/answer_objects.h"
#include "runtime/query/network_filter.h"
#include "runtime/query/object_filter.h"
#include "runtime/query/task_filter.h"
#include "tools/skein/client/engine_client.h"

namespace skein::cli {
namespace {

template <class List, class Unwanted>
void erase_from(List& list, const Unwanted& unwanted) {
  list.erase(std::remove_if(list.begin(), list.end(), unwanted), list.end());
}

Result<void> filter_objects(Aggregate kind, const std::string& json, control::Answer& answer) {
  const auto filter = ObjectFilter::parse(kind, json);
  if (!filter) return filter.refusal();
  keep_objects(answer, kind, [&](const Object& object) { return filter->matches(object); });
  return {};
}

Result<void> filter_current_networks(const Session& session, const std::string& json, control::Answer& answer) {
  const auto listed = session.engine().get("/networks?filters=" + percent_encode(json));
  if (!listed) return listed.refusal();
  std::set<std::string> ids;
  for (const Json& network : *listed) ids.insert(network.value("Id", std::string{}));
  const auto is_not_listed = [&](const auto& network) { return !ids.contains(network.id()); };
  erase_from(*answer.mutable_networks(), is_not_listed);
  erase_from(*answer.mutable_local_networks(), is_not_listed);
  return {};
}

// The past has only the networks of the swarm.
Result<void> filter_past_networks(const std::string& json, control::Answer& answer) {
  const auto filter = NetworkFilter::parse(json);
  if (!filter) return filter.refusal();
  if (filter->asks_for_dangling()) return invalid("invalid filter 'dangling': it cannot be combined with --at");
  erase_from(*answer.mutable_networks(), [&](const Network& each) { return !filter->matches(summary_of(each), {}); });
  return {};
}

// The id of the service or node that a filter names, at the moment of the question.
Result<std::string> owner_id(Session& session, const control::Question& asked, Aggregate kind,
                             const std::string& typed) {
  control::Question question;
  question.set_kind(kind == Aggregate::node ? control::NODES : control::SERVICES);
  if (asked.has_at()) *question.mutable_at() = asked.at();
  question.add_typed(typed);
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  if (!answer->missing().empty())
    return Refusal{static_cast<Errc>(answer->missing(0).code()), answer->missing(0).text()};
  const std::vector<Object> found = objects_in(*answer, kind);
  if (found.empty()) return Refusal{Errc::fault, "the daemon's answer lacks " + typed};
  return found.front().id();
}

// Docker's client passes the arguments of `ps` as values of the filter `service` or `node`. Values of one key are
// alternatives, so that filter adds tasks to those of the arguments.
Result<void> add_tasks_of_filter(Session& session, control::Question question, TaskFilter& filter,
                                 control::Answer& answer) {
  const bool of_services = !question.of_service().empty();
  const std::set<std::string> more = std::exchange(of_services ? filter.services : filter.nodes, {});
  if (more.empty()) return {};
  for (const std::string& id : more) *(of_services ? question.add_of_service() : question.add_of_node()) = id;
  auto wider = session.ask(question);
  if (!wider) return wider.refusal();
  answer = *std::move(wider);
  return {};
}

Result<void> filter_tasks(Session& session, const control::Question& question, const std::string& json,
                          control::Answer& answer) {
  auto filter = TaskFilter::parse(json);
  if (!filter) return filter.refusal();
  const auto find_id = [&](Aggregate kind, const std::string& typed) -> Result<std::string> {
    const bool has_tasks = std::ranges::find(answer.tasks(), typed, &Task::service_id) != answer.tasks().end();
    if (kind == Aggregate::service && has_tasks) return typed;  // the service may have been removed
    return owner_id(session, question, kind, typed);
  };
  if (auto resolved = filter->resolve(find_id); !resolved) return resolved;
  if (auto added = add_tasks_of_filter(session, question, *filter, answer); !added) return added;
  const std::vector<JoinedTask> all = joined_tasks_in(answer);
  answer.clear_tasks();
  for (const JoinedTask& joined : all)
    if (filter->matches(joined)) *answer.add_tasks() = *joined.task;
  return {};
}

Result<void> filter_answer(Session& session, const control::Question& question, const std::string& json,
                           control::Answer& answer) {
  if (question.kind() == control::TASKS) return filter_tasks(session, question, json, answer);
  if (question.kind() != control::NETWORKS)
    return filter_objects(aggregate_listed_as(question.kind())->kind, json, answer);
  return question.has_at() ? filter_past_networks(json, answer) : filter_current_networks(session, json, answer);
}

}  // namespace

Result<control::Answer> ask_filtered(Session& session, const control::Question& question, const std::string& filters) {
  auto answer = session.ask(question);
  if (!answer || filters.empty()) return answer;
  if (auto filtered = filter_answer(session, question, filters, *answer); !filtered) return filtered.refusal();
  return answer;
}

}  // namespace skein::cli
