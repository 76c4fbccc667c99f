// Confirmations: up to which index of the log all nodes that listen are known to be true. Costs O(log nodes) a call.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace skein::plan {

class Confirmations {
 public:
  void told(const std::string& node, std::uint64_t index) {
    change(node, [&](Node& n) { n.told = index; });
  }
  // Ignores an index above the last one sent to the node: it belongs to another log, such as the one before a restore.
  void confirmed(const std::string& node, std::uint64_t index) {
    const auto known = nodes_.find(node);
    if (known == nodes_.end() || index > known->second.told) return;
    change(node, [&](Node& n) { n.confirmed = std::max(n.confirmed, index); });
  }
  void begins(const std::string& node) {
    change(node, [](Node& n) { n = {}; });
  }  // it knows nothing yet
  void gone(const std::string& node) {
    change(node, [](Node& n) { n = {}; });
    nodes_.erase(node);
  }
  // `now`: the newest index there is. A node that confirmed all it was told is true to that.
  std::uint64_t all_true_to(std::uint64_t now) const { return behind_.empty() ? now : behind_.begin()->first; }
  std::size_t nodes_behind() const { return behind_.size(); }

 private:
  struct Node {
    std::uint64_t told = 0, confirmed = 0;
  };
  template <class Change>
  void change(const std::string& id, Change change) {
    Node& node = nodes_[id];
    behind_.erase({node.confirmed, id});
    change(node);
    if (node.confirmed < node.told) behind_.insert({node.confirmed, id});
  }

  std::map<std::string, Node> nodes_;
  std::set<std::pair<std::uint64_t, std::string>> behind_;
};

}  // namespace skein::plan
