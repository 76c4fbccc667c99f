// Confirmations: up to which index of the log all nodes that listen are known to be true. Costs O(log nodes) a call.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "events/base/indexed_id_map.h"

namespace skein::plan {

class Confirmations {
 public:
  void begin_round() {
    ++round_;
    unconfirmed_in_round_ = 0;
  }
  void told(const std::string& node, std::uint64_t index) {
    change(node, [&](Node& n) { n = {.told = index, .confirmed = n.confirmed, .round = round_}; });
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
  // The nodes that were told something since begin_round(), and have not confirmed it.
  std::size_t unconfirmed_in_round() const { return unconfirmed_in_round_; }

 private:
  struct Node {
    std::uint64_t told = 0, confirmed = 0;
    std::uint64_t round = 0;  // the last one in which it was told something
  };
  template <class Change>
  void change(const std::string& id, Change change) {
    Node& node = nodes_[id];
    if (node.confirmed < node.told) {
      if (node.round == round_) --unconfirmed_in_round_;
      if (--behind_.at(node.confirmed) == 0) behind_.erase(node.confirmed);
    }
    change(node);
    if (node.confirmed < node.told) {
      if (node.round == round_) ++unconfirmed_in_round_;
      ++behind_[node.confirmed];
    }
  }

  IndexedIdMap<Node> nodes_;
  std::map<std::uint64_t, std::size_t> behind_;  // how many of the nodes that are behind have confirmed each index
  std::uint64_t round_ = 0;
  std::size_t unconfirmed_in_round_ = 0;
};

}  // namespace skein::plan
