#include "runtime/query/query_result.h"

#include <map>
#include <set>
#include <string>
#include <utility>

#include "runtime/query/joins.h"

namespace skein {
namespace {

using Typed = google::protobuf::RepeatedPtrField<std::string>;

void note_missing(QueryResult& result, const std::string& typed, const Refusal& refusal) {
  control::Missing& missing = result.missing.emplace_back();
  missing.set_typed(typed);
  missing.set_code(static_cast<std::uint32_t>(refusal.code));
  missing.set_text(refusal.text);
}

const std::string& id_of(const Object& object) { return object.id(); }
const std::string& id_of(const TaskPtr& task) { return task->id(); }

// Those named, or all of them when nothing is named. Names keep the order in which they were typed.
template <class Found, class All, class Find>
std::vector<Found> chosen(QueryResult& result, const Typed& typed, const All& all, const Find& find) {
  if (typed.empty()) return all();
  std::vector<Found> out;
  std::set<std::string> ids;
  for (const std::string& name : typed) {
    Result<Found> found = find(name);
    if (!found)
      note_missing(result, name, found.refusal());
    else if (ids.insert(id_of(*found)).second)
      out.push_back(*std::move(found));
  }
  return out;
}

std::vector<Object> chosen_objects(const View& view, QueryResult& result, Aggregate kind, const Typed& typed) {
  return chosen<Object>(
      result, typed, [&] { return view.objects(kind); }, [&](const auto& name) { return view.find(kind, name); });
}

template <class State>
std::vector<StatePtr<State>> chosen_states(const View& view, QueryResult& result, Aggregate kind, const Typed& typed) {
  std::vector<StatePtr<State>> states;
  for (const Object& object : chosen_objects(view, result, kind, typed)) states.push_back(object.as<State>());
  return states;
}

// What the tasks name: their specs, services, nodes and networks.
class Neighbours {
 public:
  Neighbours(const View& view, QueryResult& result) : view_{view}, result_{result} {}

  void add_of(const Task& task) {
    if (SpecPtr spec = view_.spec_of(task)) specs_.emplace(std::pair{task.service_id(), task.spec_version()}, spec);
    add(services_, view_.service(task.service_id()));
    add(nodes_, view_.node(task.node_id()));
    for (const TaskNetwork& network : task.networks()) add(networks_, view_.network(network.network_id()));
  }
  void give() {
    for (auto& [key, spec] : specs_) result_.specs.push_back(std::move(spec));
    for (auto& [id, service] : services_) result_.services.push_back(std::move(service));
    for (auto& [id, node] : nodes_) result_.nodes.push_back(std::move(node));
    for (auto& [id, network] : networks_) result_.networks.push_back(std::move(network));
  }

 private:
  template <class Pointer>
  void add(std::map<std::string, Pointer>& into, Pointer found) {
    if (found) into.emplace(found->id(), std::move(found));
  }
  const View& view_;
  QueryResult& result_;
  std::map<std::pair<std::string, std::uint64_t>, SpecPtr> specs_;
  std::map<std::string, ServicePtr> services_;
  std::map<std::string, NodePtr> nodes_;
  std::map<std::string, NetworkPtr> networks_;
};

std::vector<TaskPtr> tasks_of_owners(const View& view, QueryResult& result, const control::Question& question) {
  std::map<std::string, TaskPtr> tasks;
  const auto take = [&](const std::vector<TaskPtr>& found) {
    for (const TaskPtr& task : found) tasks.emplace(task->id(), task);
  };
  for (const std::string& typed : question.of_service()) {
    const auto service = view.find_service(typed);
    if (service)
      take(view.tasks_of_service((*service)->id()));
    else
      note_missing(result, typed, service.refusal());
  }
  for (const std::string& typed : question.of_node()) {
    const auto node = view.find_node(typed);
    if (node)
      take(view.tasks_on_node((*node)->id()));
    else
      note_missing(result, typed, node.refusal());
  }
  std::vector<TaskPtr> out;
  for (auto& [id, task] : tasks) out.push_back(std::move(task));
  return out;
}

void see_tasks(const View& view, QueryResult& result, const control::Question& question) {
  if (question.of_service().empty() && question.of_node().empty())
    result.tasks = chosen<TaskPtr>(
        result, question.typed(), [&] { return view.tasks(); }, [&](const auto& name) { return view.find_task(name); });
  else
    result.tasks = tasks_of_owners(view, result, question);
  Neighbours neighbours{view, result};
  for (const TaskPtr& task : result.tasks) neighbours.add_of(*task);
  neighbours.give();
}

void see_services(const View& view, QueryResult& result, const control::Question& question) {
  result.services = chosen_states<Service>(view, result, Aggregate::service, question.typed());
  const TaskCounter counter{view};
  for (const ServicePtr& service : result.services) {
    const ServiceCounts counted = counter.count(*service);
    control::ServiceCounts& counts = result.counts.emplace_back();
    counts.set_service_id(service->id());
    counts.set_running(counted.running);
    counts.set_desired(counted.desired);
    counts.set_completed(counted.completed);
  }
  if (question.typed().empty()) return;
  std::map<std::string, NetworkPtr> networks;  // those looked at closely come with what their networks are called
  for (const ServicePtr& service : result.services)
    for (const NetworkAttachmentConfig& each : service->spec().task().networks())
      if (NetworkPtr network = view.network(each.target())) networks.emplace(each.target(), std::move(network));
  for (auto& [id, network] : networks) result.networks.push_back(std::move(network));
}

}  // namespace

control::Question with_self(control::Question question, const std::string& node_id) {
  for (std::string& typed : *question.mutable_of_node())
    if (typed == "self") typed = node_id;
  for (std::string& typed : *question.mutable_typed())
    if (typed == "self" && question.kind() == control::NODES) typed = node_id;
  return question;
}

QueryResult select(const View& view, const control::Question& question) {
  QueryResult result;
  result.index = view.index();
  result.time = view.time();
  result.cluster = view.joined_cluster(question.kind() == control::CLUSTER);
  const Typed& typed = question.typed();
  switch (question.kind()) {
    case control::NODES:
      result.nodes = chosen_states<Node>(view, result, Aggregate::node, typed);
      break;
    case control::SERVICES:
      see_services(view, result, question);
      break;
    case control::TASKS:
      see_tasks(view, result, question);
      break;
    case control::NETWORKS:
      result.networks = chosen_states<Network>(view, result, Aggregate::network, typed);
      break;
    default:
      if (const AggregateRow* row = aggregate_listed_as(question.kind()); row != nullptr && row->generic)
        result.objects = chosen_objects(view, result, row->kind, typed);
      break;
  }
  return result;
}

}  // namespace skein
