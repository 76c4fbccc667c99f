// TunnelDirectory: the leader's part of the tunnel. It says which nodes are to get or lose a tunnel address, when an
// upgraded cluster can begin to use the tunnel, and what the nodes report of their paths. Pure; one owner.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/tunnel.h"
#include "events/proto/tunnel.pb.h"
#include "events/views/view.h"

namespace skein::plan {

class TunnelDirectory {
 public:
  void follow(const Change& change);  // ignores what is no cluster, node or network
  void on_report(const std::string& node_id, const PathReport& report);

  // For tunnel::assign, by node. Each is named once, until the log has it or ask_again() is called.
  std::vector<std::pair<NodePtr, NodeTunnel>> take_assignments();
  void ask_again(const std::string& node_id) { restless_.insert(node_id); }
  // The cluster still trusts all addresses, and each pair of nodes that are up has a path.
  bool may_switch() const;
  PathStatus status(bool only_problems) const;

 private:
  struct Known {
    NodePtr node;
    NodeTunnel given = {};  // in the log, or on its way there
    std::shared_ptr<const PathReport> report = {};
    bool is_up() const { return node->status().state() != NodeStatus::DOWN; }
  };
  void follow_node(const NodePtr& node, bool removed);
  void reconsider();
  void give(Known& known, NodeTunnel tunnel);
  NodeTunnel next_tunnel(const Node& node);
  const TunnelPath* path_between(const Known& from, const std::string& to) const;
  void add_problems(PathStatus& status) const;  // tunnel_problems.cpp, as the next two
  void add_dead_paths(PathStatus& status) const;
  void add_small_mtu(PathStatus& status) const;

  ClusterPtr cluster_;
  std::map<std::string, Known> nodes_;
  std::set<std::string> encrypted_;  // networks
  std::set<tunnel::Number> numbers_;
  std::multiset<std::string> routers_;
  tunnel::Number last_number_ = 0;
  std::set<std::string> restless_;  // nodes whose tunnel address may have to change
  bool is_needed_ = false;
  bool gives_addresses_ = false;  // not while an upgrade waits for a node
  bool is_stale_ = false;         // these two
};

}  // namespace skein::plan
