#include "runtime/api/streams/swarm_logs.h"

#include <poll.h>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

namespace skein {
namespace {

using LinePositions = std::map<std::string, LinePosition>;  // by task

constexpr std::chrono::milliseconds kGoneCheckEvery{FolderWatch::kPollMs};
constexpr std::chrono::milliseconds kNodesEvery{1000};  // for tasks on further nodes, and for nodes that have returned

// Nodes other than this one that run, or ran, tasks of the scope, and are still part of the swarm. Returns nothing if
// the view is still at `checked`.
std::optional<std::set<std::string>> other_nodes(Gateway& gateway, const LogScope& scope,
                                                 std::optional<LogIndex>& checked) {
  std::optional<std::set<std::string>> nodes;
  const std::string here = gateway.node_id();
  gateway.read([&](const View& view) {
    if (std::exchange(checked, view.index()) == view.index()) return;
    std::vector<TaskPtr> tasks;
    if (scope.task_id.empty())
      tasks = view.tasks_of_service(scope.service_id);
    else if (TaskPtr task = view.task(scope.task_id))
      tasks.push_back(std::move(task));
    nodes.emplace();
    for (const TaskPtr& task : tasks)
      if (task->node_id() != here && view.node(task->node_id())) nodes->insert(task->node_id());
  });
  return nodes;
}

wire::LogOrder order_of(const std::string& node_id, const LogScope& scope, const LogQuery& query) {
  wire::LogOrder order;
  order.set_node_id(node_id);
  order.set_service_id(scope.service_id);
  order.set_task_id(scope.task_id);
  order.set_out(query.out);
  order.set_err(query.err);
  order.set_follow(query.follow);
  if (query.tail) order.set_tail(*query.tail);
  order.set_since_ns(query.since.ns);
  order.set_until_ns(query.until.ns);
  return order;
}

// Passes one message on. `seen`: how far each task was read.
void pass_lines(const wire::LogLines& lines, LogClient& client, LinePositions& seen) {
  for (const wire::TaskLogLine& each : lines.lines()) {
    const LogLine line{each.error_stream(), WallTime{each.at_ns()}, each.text()};
    if (!client.take(each.task_id(), line)) return;
    seen[each.task_id()].pass(line);
  }
}

void read_node(Gateway& gateway, const wire::LogOrder& order, LogClient& client) {
  const auto inflow = gateway.read_logs(order);
  LinePositions seen;
  std::string why;
  while (!client.gone()) {
    const auto lines = inflow->next(kGoneCheckEvery);
    if (!lines) continue;
    pass_lines(*lines, client, seen);
    why += lines->error();
    if (lines->end()) break;
  }
  if (!why.empty()) client.trouble(why);
}

class SwarmFollower {
 public:
  SwarmFollower(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope, const LogQuery& query)
      : gateway_{gateway}, scope_{scope}, query_{query}, here_{containers, scope, query} {}

  void run(LogClient& client) {
    for (auto next_check = std::chrono::steady_clock::now(); !client.gone();) {
      if (const auto now = std::chrono::steady_clock::now(); now >= next_check) {
        order_logs();
        next_check = now + kNodesEvery;
      }
      bool more = here_.read(client) == LogCursor::Progress::more;  // first, because it clears the wakeup
      for (auto& [id, node] : nodes_) more = take_message(node, client) || more;
      client.flush();
      pollfd waiting{here_.fd(), POLLIN, 0};
      if (!more) ::poll(&waiting, 1, static_cast<int>(kGoneCheckEvery.count()));
    }
  }

 private:
  struct RemoteNode {
    std::unique_ptr<LogInflow> inflow;  // null: the order has ended, because the node or the leader has gone
    LinePositions seen;
  };

  // Orders the logs of each node that has no order, from where each task was left.
  void order_logs() {
    if (auto nodes = other_nodes(gateway_, scope_, checked_)) wanted_ = *std::move(nodes);
    for (const std::string& id : wanted_) {
      RemoteNode& node = nodes_[id];
      if (node.inflow) continue;
      wire::LogOrder order = order_of(id, scope_, query_);
      for (const auto& [task, position] : node.seen) {
        wire::LogSeen& seen = *order.add_seen();
        seen.set_task_id(task);
        seen.set_at_ns(position.at);
        seen.set_lines(position.lines);
      }
      node.inflow = gateway_.read_logs(std::move(order));
      node.inflow->on_arrival([wakeup = here_.wakeup()] { wakeup->signal(); });
    }
  }

  static bool take_message(RemoteNode& node, LogClient& client) {
    const auto lines = node.inflow ? node.inflow->next(std::chrono::milliseconds{0}) : nullptr;
    if (!lines) return false;
    pass_lines(*lines, client, node.seen);
    if (lines->end()) node.inflow.reset();
    return true;
  }

  Gateway& gateway_;
  const LogScope& scope_;
  const LogQuery& query_;
  ScopeLogs here_;
  std::optional<LogIndex> checked_;
  std::set<std::string> wanted_;  // other_nodes() at checked_
  std::map<std::string, RemoteNode> nodes_;
};

}  // namespace

void read_swarm_logs(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope,
                     const LogQuery& query, LogClient& client) {
  if (query.follow) return SwarmFollower{gateway, containers, scope, query}.run(client);
  ScopeLogs here{containers, scope, query};
  while (!client.gone() && here.read(client) != LogCursor::Progress::ended) continue;
  std::optional<LogIndex> checked;
  for (const std::string& node : other_nodes(gateway, scope, checked).value_or(std::set<std::string>{}))
    read_node(gateway, order_of(node, scope, query), client);
}

}  // namespace skein
