#include "actors/plan/route/entry_nodes.h"

#include <algorithm>
#include <utility>

#include "events/base/text_encoding.h"
#include "events/domain/entry_label.h"
#include "events/domain/node.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

constexpr std::size_t kEntryProblemBytesMax = 500;

bool has_entry_label(const NodePtr& node) { return node && route::has_entry_label(node->spec()); }

}  // namespace

void EntryNodes::set_cluster(ClusterPtr cluster) {
  visits_all_ |= !cluster_ || route::entry_rule(cluster_->spec(), false) != route::entry_rule(cluster->spec(), false);
  cluster_ = std::move(cluster);
}

void EntryNodes::set_node(const NodePtr& node, bool removed) {
  Entry& entry = nodes_[node->id()];
  const bool had_labels = labelled_ > 0;
  if (has_entry_label(entry.node)) --labelled_;
  if (!removed && has_entry_label(node)) ++labelled_;
  visits_all_ |= had_labels != (labelled_ > 0);
  if (removed) return void(nodes_.erase(node->id()));
  if (entry.node && entry.node->ingress_address() != node->ingress_address()) entry.holds = Holds::unknown;
  entry.node = node;
  changed_.insert(node->id());
}

void EntryNodes::set_session(const std::string& node_id, bool is_open) {
  if (!is_open && !nodes_.contains(node_id)) return;
  Entry& entry = nodes_[node_id];
  entry.has_session = is_open;
  entry.lacks_proxy = false;
  entry.unanswered.clear();
  entry.closed.clear();
  if (is_open) entry.holds = Holds::unknown;
  changed_.insert(node_id);
}

void EntryNodes::set_without_proxy(const std::string& node_id) { nodes_[node_id].lacks_proxy = true; }

bool EntryNodes::is_entry(const Entry& entry) const {
  return entry.node && cluster_ &&
         route::is_entry_node(*entry.node, route::entry_rule(cluster_->spec(), labelled_ > 0));
}

void EntryNodes::sort_in(const std::string& id, Entry& entry, bool has_news, Audience& audience) const {
  const Holds wanted = had_routes_ && is_entry(entry) ? Holds::routes : Holds::nothing;
  if (std::exchange(entry.holds, wanted) != wanted) {
    (wanted == Holds::routes ? audience.whole : audience.nothing).push_back(id);
  } else if (wanted == Holds::routes && has_news) {
    audience.changes.push_back(id);
  }
}

EntryNodes::Audience EntryNodes::take(std::uint64_t number, bool has_routes, bool has_news) {
  Audience audience;
  visits_all_ |= std::exchange(had_routes_, has_routes) != has_routes || (has_routes && has_news);
  if (std::exchange(visits_all_, false))
    for (const auto& [id, entry] : nodes_) changed_.insert(changed_.end(), id);
  for (const std::string& id : std::exchange(changed_, {}))
    if (const auto entry = nodes_.find(id); entry != nodes_.end() && entry->second.has_session)
      sort_in(id, entry->second, has_news, audience);
  for (const auto* list : {&audience.changes, &audience.whole, &audience.nothing})
    for (const std::string& id : *list) nodes_.at(id).told = number;
  return audience;
}

void EntryNodes::confirm(const std::string& node_id, const RouteReport& report) {
  const auto entry = nodes_.find(node_id);
  if (entry == nodes_.end() || report.number() > entry->second.told) return;
  entry->second.confirmed = report.number();
  entry->second.busy = {report.busy().begin(), report.busy().end()};
  entry->second.problem = bounded_text(report.problem(), kEntryProblemBytesMax);
  entry->second.unanswered.clear();
  entry->second.closed.clear();
  if (entry->second.holds != Holds::routes) return;
  for (const TaskTraffic& traffic : report.traffic())
    if (traffic.unanswered() != 0) entry->second.unanswered[traffic.task_id()] += traffic.unanswered();
  entry->second.closed.assign(report.closed().begin(), report.closed().end());
}

std::uint64_t EntryNodes::unanswered_by(const std::string& task_id) const {
  std::uint64_t sum = 0;
  for (const auto& [id, entry] : nodes_)
    if (const auto found = entry.unanswered.find(task_id); found != entry.unanswered.end()) sum += found->second;
  return sum;
}

std::map<std::string, std::set<std::string>> EntryNodes::closed_ports() const {
  std::map<std::string, std::set<std::string>> tasks;
  for (const auto& [id, entry] : nodes_)
    for (const ClosedPort& port : entry.closed) tasks[port.route_key()].insert(port.task_id());
  return tasks;
}

bool EntryNodes::is_drained(const std::string& task_id, std::uint64_t number) const {
  return std::ranges::all_of(nodes_, [&](const auto& each) {
    const Entry& entry = each.second;
    if (!entry.node || node::is_down_or_disconnected(*entry.node)) return true;
    if (!entry.has_session) return !is_entry(entry) || entry.lacks_proxy;
    return entry.holds != Holds::unknown && entry.confirmed >= std::min(entry.told, number) &&
           !entry.busy.contains(task_id);
  });
}

bool EntryNodes::has_routes(const std::string& node_id) const {
  const auto entry = nodes_.find(node_id);
  return entry != nodes_.end() && entry->second.holds == Holds::routes;
}

std::string EntryNodes::own_address(const std::string& node_id) const {
  const std::string& cidr = nodes_.at(node_id).node->ingress_address();
  return cidr.substr(0, cidr.find('/'));
}

std::string EntryNodes::hostname(const std::string& node_id) const {
  return nodes_.at(node_id).node->description().hostname();
}

bool EntryNodes::has_entry_node() const {
  return std::ranges::any_of(nodes_, [this](const auto& each) { return is_entry(each.second); });
}

std::vector<EntryStatus> EntryNodes::status() const {
  std::vector<EntryStatus> all;
  for (const auto& [id, entry] : nodes_) {
    if (!is_entry(entry) || entry.lacks_proxy) continue;
    EntryStatus& one = all.emplace_back();
    one.set_node_id(id);
    one.set_hostname(entry.node->description().hostname());
    one.set_addr(entry.node->status().addr());
    if (!entry.has_session || node::is_down_or_disconnected(*entry.node)) {
      one.set_state(EntryStatus::SILENT);
    } else if (!entry.problem.empty()) {
      one.set_state(EntryStatus::FAILED);
      one.set_problem(entry.problem);
    } else if (entry.confirmed < entry.told) {
      one.set_state(EntryStatus::BEHIND);
    }
  }
  return all;
}

}  // namespace skein::plan
