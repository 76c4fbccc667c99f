// The faults have ended: within a bound all must be as it is wished, and what was promised must have been kept.
#include <fmt/format.h>

#include <algorithm>
#include <caf/typed_event_based_actor.hpp>

#include "actors/plan/service/roll_out.h"
#include "events/domain/spec/route_labels.h"
#include "tests/sim/managers/deployments.h"
#include "tests/sim/managers/whole_swarm.h"

namespace skein::sim {

using test::TestHost;

namespace {

constexpr std::uint64_t kSettles_ms = 120'000;

std::string missing_certificate(const View& view) {
  std::set<std::string> certified;
  for (const Object& object : view.objects(Aggregate::certificate))
    if (!object.as<SiteCertificate>()->pem_payload().empty()) certified.insert(object.name());
  for (const ServicePtr& service : view.services())
    for (const RouteSpec& route : route::routes_of(service->spec()))
      if (!certified.contains(route.hosts(0))) return route.hosts(0) + " has no certificate";
  return {};
}

std::string problem_of_a_node(const View& view) {
  for (const Problem& problem : view.problems())
    if (problem.kind() == "node") return "the problem " + problem.code() + " of " + problem.name() + " has not ended";
  return {};
}

}  // namespace

// An image that nobody has is no fault that ends: roll-outs of it must come to their end all the same. Then it appears.
// They must also end whatever the clocks say, so these are corrected only afterwards.
void WholeSwarm::heal() {
  swarm_.net.set_odds({});
  swarm_.net.mend();
  rest_until("a roll-out did not end", [this] { return rolling(); });
  if (plan_.seed % 5 == 0) check_outages([] {});  // the missing image lasts long enough to be logged as a problem
  for (const auto& host : swarm_.hosts()) host->executor.missing_image.clear();
  for (const auto& host : swarm_.hosts()) host->set_clock({});
  rest_until("never settled after the faults ended", [this] { return unsettled(); });
}

// Until `why` says nothing any more.
void WholeSwarm::rest_until(const char* otherwise, const std::function<std::string()>& why) {
  std::string last = "nothing was tried";
  for (const std::uint64_t end = now_ms_ + kSettles_ms; !broken_ && !last.empty(); last = why()) {
    if (now_ms_ > end) return break_down(fmt::format("{}: {}", otherwise, last));
    for (const auto& host : swarm_.hosts()) {  // a write that was to fail may still come
      host->resume();
      host->set_speed(100);
      host->executor.refuse_prepare.clear();
      if (!host->up() && host->life() > 0) host->start(TestHost::Start::joins);
      if (host->manages()) host->disk->resume();
    }
    pass(500);
  }
}

std::string WholeSwarm::rolling() {
  TestHost* const leader = swarm_.leader();
  std::string why = leader == nullptr ? "nobody leads" : "";
  if (leader != nullptr)
    leader->read([&](const View& view) {
      for (const ServicePtr& service : view.services())
        if (plan::under_way(*service)) why = service->spec().name();
    });
  return why;
}

std::string WholeSwarm::unsettled() {
  TestHost* const leader = swarm_.leader();
  if (leader == nullptr) return "nobody leads";
  std::string why;
  leader->read([&](const View& view) {
    why = unsettled_roles(view, *leader->peers());
    if (why.empty()) why = unsettled_tasks(view);
    if (why.empty()) why = wrong_times(*leader, view);
    if (why.empty()) why = missing_certificate(view);
    if (why.empty()) why = problem_of_a_node(view);
  });
  return why.empty() ? disagreement() : why;
}

std::string WholeSwarm::wrong_times(TestHost& leader, const View& view) {
  const std::int64_t now = swarm_.true_time().ns;
  if (std::abs(leader.manager().world->clock->now().ns - now) > kSecondNs) return "the cluster's time is wrong";
  if (view.time().ns > now) return "the log's time is ahead";
  for (const ServicePtr& service : view.services())
    if (std::max(service->updated_at_ns(), service->update_status().started_at_ns()) > now)
      return service->spec().name() + " is from the future";
  for (const TaskPtr& task : view.tasks())
    if (std::max({task->updated_at_ns(), task->status().at_ns(), task->running_since_ns()}) > now)
      return "task " + task->id() + " is from the future";
  for (const NodePtr& node : view.nodes())
    if (!node->status().message().empty()) return node->id() + ": " + node->status().message();
  return {};
}

std::string WholeSwarm::disagreement() {
  std::set<std::string> states;
  std::string who;
  for (const auto& host : swarm_.hosts())
    if (host->manages())
      host->read([&](const View& view) {
        states.insert(view.state_digest() + view.record_digest());
        who += fmt::format(" {} at {}", host->id(), view.index().value());
      });
  return states.size() > 1 ? "the managers' states differ:" + who : "";
}

std::string WholeSwarm::unsettled_roles(const View& view, const PeersNow& peers) {
  if (!lost_.empty()) return lost_ + " is lost and not forgotten";
  if (view.nodes().size() != swarm_.hosts().size()) return "the swarm has other nodes than there are machines";
  for (const auto& host : swarm_.hosts())
    if (std::string why = unsettled_role(view, peers, *host); !why.empty()) return host->id() + why;
  return {};
}

std::string WholeSwarm::unsettled_role(const View& view, const PeersNow& peers, TestHost& host) {
  const NodePtr node = view.node(host.id());
  const PeerNow* const seat = peers.find(host.id());
  if (!node) return " is not in the swarm";
  if (!host.up()) return " is down";
  if (node->status().state() != NodeStatus::READY) return " finds no leader";
  const bool manager = node->spec().role() == MANAGER;
  if (node->role() != node->spec().role()) return " has another role than is wished";
  if (manager ? seat == nullptr || !seat->voter : seat != nullptr) return " has the wrong part in Raft";
  if (manager != host.manages()) return manager ? " has no manager half" : " is a worker with a manager half";
  if (manager && host.log->first() != LogIndex{1}) return " lacks older records";
  return {};
}

std::string WholeSwarm::unsettled_tasks(const View& view) {
  for (const ServicePtr& service : view.services())
    if (std::string why = sim::unsettled(view, *service); !why.empty()) return why;
  for (const TaskPtr& task : view.tasks()) {
    if (!view.service(task->service_id())) return "task " + task->id() + " outlives its service";
    if (plan::live(*task) && !task->node_id().empty() && !view.node(task->node_id()))
      return "task " + task->id() + " outlives its node";
  }
  for (const auto& host : swarm_.hosts())
    if (std::string why = unsettled_node(view, *host); !why.empty()) return why;
  return {};
}

std::string WholeSwarm::unsettled_node(const View& view, TestHost& host) {
  std::set<std::string> wanted;
  for (const TaskPtr& task : view.tasks_on_node(host.id()))
    if (plan::live(*task)) wanted.insert(task->id());
  if (!wanted.empty() && view.node(host.id())->spec().availability() == NodeSpec::DRAIN)
    return host.id() + " is drained and has tasks";
  std::set<std::string> running;
  for (const auto& [task, container] : host.executor.containers)
    if (container.running) running.insert(task);
  std::vector<std::string> differ;
  std::ranges::set_symmetric_difference(wanted, running, std::back_inserter(differ));
  if (differ.empty()) return {};
  const bool runs = running.contains(differ[0]);
  return fmt::format("{}: {} {}, the view says otherwise", host.id(), differ[0], runs ? "runs" : "does not run");
}

void WholeSwarm::check_promises() {
  swarm_.leader()->read([this](const View& view) {
    if (!view.set_back().empty()) struck("log's time set back", *swarm_.leader());
    for (const std::string& name : there_)
      if (!removed_.contains(name) && !view.service_named(name))
        break_down("the acknowledged service " + name + " is lost");
    for (const std::string& name : refused_)
      if (view.service_named(name)) break_down("the refused service " + name + " is there");
  });
  std::map<std::string, int> done;
  const auto records = swarm_.leader()->log->read(LogIndex{1}, {1'000'000, std::size_t{1} << 40});
  if (!records) return break_down(records.refusal().text);
  for (const RecordPtr& record : *records)
    if (const std::string& id = record->origin().command_id(); !id.empty() && ++done[id] > 1)
      break_down(id + " was carried out twice");
  for (const RecordPtr& record : *records)
    for (const Event& event : record->events()) {
      if (event.has_problem_began() && is_healthy_) break_down("a problem was logged: " + event.ShortDebugString());
      if (event.has_problem_began()) faults_.struck("problem logged");
      if (event.has_certificate_installed()) faults_.struck("certificate installed");
    }
}

}  // namespace skein::sim
