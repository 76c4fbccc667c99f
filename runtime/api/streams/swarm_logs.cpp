#include "runtime/api/streams/swarm_logs.h"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/api/streams/log_merger.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kGoneCheckEvery{FolderWatch::kPollMs};
constexpr std::chrono::milliseconds kNodesEvery{1000};  // for tasks on further nodes, and for nodes that have returned
constexpr std::size_t kOrdersAhead = 16;                // orders without follow that are open at once
constexpr int kSilentAfterOrders = 3;                   // that fail in a row; a change of leader ends one or two

wire::LogOrder order_of(const NodeLogSource& source, const LogScope& scope, const LogQuery& query) {
  wire::LogOrder order;
  order.set_node_id(source.node_id);
  order.set_service_id(scope.service_id);
  for (const std::string& id : scope.services()) order.add_service_ids(id);
  order.set_task_id(scope.task_id);
  order.set_grep(scope.grep);
  order.set_out(query.out);
  order.set_err(query.err);
  order.set_follow(query.follow && source.has_tasks);
  if (query.tail) order.set_tail(*query.tail);
  order.set_since_ns(query.since.ns);
  order.set_until_ns(query.until.ns);
  return order;
}

void read_node(const NodeLogSource& source, LogInflow& inflow, LogMerger& merger, LogClient& client) {
  LinePositions seen;
  std::string why;
  while (!client.gone()) {
    const auto lines = inflow.next(kGoneCheckEvery);
    if (!lines) continue;
    merger.take_message(source, *lines, seen);
    why += lines->error();
    if (lines->end()) break;
  }
  if (why.empty()) return;
  if (source.has_tasks)
    merger.trouble_on(source.node_id, why);
  else
    merger.node_is_silent(source.node_id, why);
}

void read_other_nodes(Gateway& gateway, const LogScope& scope, const LogQuery& query, LogMerger& merger,
                      LogClient& client) {
  std::optional<LogIndex> checked;
  const std::vector<NodeLogSource> sources =
      log_sources(gateway, scope, checked).value_or(std::vector<NodeLogSource>{});
  std::deque<std::unique_ptr<LogInflow>> ahead;
  for (std::size_t n = 0; n < sources.size() && !client.gone(); ++n, ahead.pop_front()) {
    while (ahead.size() < kOrdersAhead && n + ahead.size() < sources.size())
      ahead.push_back(gateway.read_logs(order_of(sources[n + ahead.size()], scope, query)));
    read_node(sources[n], *ahead.front(), merger, client);
  }
}

// A node without tasks is read once, and followed when it gets one.
class SwarmFollower {
 public:
  SwarmFollower(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope, const LogQuery& query,
                LogMerger& merger)
      : gateway_{gateway}, scope_{scope}, query_{query}, merger_{merger}, here_{containers, scope, query} {}

  void run(LogClient& client) {
    merger_.report_lost_sources();
    for (auto next_check = std::chrono::steady_clock::now(); !client.gone();) {
      if (const auto now = std::chrono::steady_clock::now(); now >= next_check) {
        if (has_manager_ended()) return client.trouble("the daemon is stopping, or this node was demoted");
        order_logs();
        next_check = now + kNodesEvery;
      }
      bool more = here_.read(merger_) == LogCursor::Progress::more;  // first, because it clears the wakeup
      for (auto& [key, node] : nodes_) more = take_message(node) || more;
      order_unread();
      client.flush();
      pollfd waiting{here_.fd(), POLLIN, 0};
      if (!more) ::poll(&waiting, 1, static_cast<int>(kGoneCheckEvery.count()));
    }
  }

 private:
  struct RemoteNode {
    NodeLogSource source;
    std::unique_ptr<LogInflow> inflow;  // null: it has no order
    LinePositions seen;
    int failures = 0;         // orders in a row that have ended because the node or the leader has gone
    bool is_first = false;    // its order counts against kOrdersAhead
    bool needs_tail = false;  // it had tasks or output at the start, and no order has reached it yet
  };

  // The manager's log stays open as long as its gateway is in use.
  bool has_manager_ended() {
    LogIndex index;
    gateway_.read([&index](const View& view) { index = view.index(); });
    return index == LogIndex{};
  }

  // Orders the logs of each node that has tasks and no order, or whose last order has failed.
  void order_logs() {
    if (auto sources = log_sources(gateway_, scope_, checked_)) wanted_ = *std::move(sources);
    for (const NodeLogSource& source : wanted_) {
      const auto [entry, is_new] = nodes_.try_emplace(source.node_id);
      RemoteNode& node = entry->second;
      node.source = source;
      node.needs_tail = is_new ? is_first_look_ : node.needs_tail && !node.inflow;
      if (node.inflow)
        node.failures = 0;
      else if (source.has_tasks || node.failures > 0)
        place_order(node);
      else if (is_new)
        unread_.push_back(&node);
    }
    is_first_look_ = false;
  }

  void order_unread() {
    for (; !unread_.empty() && first_orders_ < kOrdersAhead; unread_.pop_front()) {
      RemoteNode& node = *unread_.front();
      if (node.inflow) continue;
      node.is_first = true;
      ++first_orders_;
      place_order(node);
    }
  }

  // From where each task was left.
  void place_order(RemoteNode& node) {
    wire::LogOrder order = order_of(node.source, scope_, query_);
    if (query_.tail && !node.needs_tail) {  // it would leave out lines that were written since the start
      order.clear_tail();
      order.set_since_ns(std::max(query_.since, began_).ns);
    }
    for (const auto& [task, position] : node.seen) {
      wire::LogSeen& seen = *order.add_seen();
      seen.set_task_id(task);
      seen.set_at_ns(position.at);
      seen.set_lines(position.lines);
    }
    node.inflow = gateway_.read_logs(std::move(order));
    node.inflow->on_arrival([wakeup = here_.wakeup()] { wakeup->signal(); });
    here_.wakeup()->signal();  // its answer may have come already
  }

  bool take_message(RemoteNode& node) {
    const auto lines = node.inflow ? node.inflow->next(std::chrono::milliseconds{0}) : nullptr;
    if (!lines) return false;
    merger_.take_message(node.source, *lines, node.seen);
    if (!lines->end()) {
      if (!lines->error().empty()) merger_.trouble(lines->error());
      return true;
    }
    node.inflow.reset();
    if (std::exchange(node.is_first, false)) --first_orders_;
    // The leader knows of this node's demotion first. The other node is not silent.
    if (lines->refuses_reader()) {
      node.failures = 1;
      return true;
    }
    node.failures = lines->error().empty() ? 0 : node.failures + 1;
    if (node.failures == 0 || node.failures == kSilentAfterOrders) node.needs_tail = false;
    if (node.failures == kSilentAfterOrders) merger_.node_is_silent(node.source.node_id, lines->error());
    return true;
  }

  Gateway& gateway_;
  const LogScope& scope_;
  const LogQuery& query_;
  LogMerger& merger_;
  ScopeLogs here_;
  std::optional<LogIndex> checked_;
  std::vector<NodeLogSource> wanted_;        // log_sources() at checked_
  std::map<std::string, RemoteNode> nodes_;  // by node
  std::deque<RemoteNode*> unread_;           // nodes without tasks
  std::size_t first_orders_ = 0;
  const WallTime began_ = system_time();
  bool is_first_look_ = true;
};

}  // namespace

void read_swarm_logs(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope,
                     const LogQuery& query, LogClient& client) {
  const Result<LineFilter> filter = LineFilter::compile(scope.grep);
  if (!filter) return client.trouble(filter.refusal().text);
  LogMerger merger{gateway, scope, query, client};
  if (query.follow) return SwarmFollower{gateway, containers, scope, query, merger}.run(client);
  ScopeLogs here{containers, scope, query};
  while (!client.gone() && here.read(merger) != LogCursor::Progress::ended) continue;
  read_other_nodes(gateway, scope, query, merger, client);
  if (!client.gone()) merger.finish();
}

}  // namespace skein
