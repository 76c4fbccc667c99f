// SpreadCounts: the running slots of one service by the branches of its spread preferences, and within them by node.
// It chooses which slots leave, as SpreadTree (place_tree.h) chooses where tasks go. Without preferences the branches
// are the nodes. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "events/proto/state.pb.h"

namespace skein::plan {

class SpreadCounts {
 public:
  explicit SpreadCounts(const Placement& placement);

  struct NodeSlots {
    const Node* node = nullptr;          // nullptr: it was removed
    std::vector<std::uint64_t> slots{};  // ascending
    bool takes_tasks = false;
  };
  void add(const std::string& node_id, NodeSlots node);  // once for each node

  // Removes and returns the highest slot of the fullest node in the fullest branch. REQUIRES that there is one.
  std::uint64_t take_from_fullest() { return take_from_fullest(0); }
  // The fullest nodes of each branch that has two slots more than a neighbour. Only nodes that take tasks.
  std::set<std::string> crowded_nodes() const;

 private:
  struct Branch {
    std::size_t size = 0;
    bool takes_tasks = false;
    std::map<std::string, std::size_t> children{};  // by label value or node id; indexes of branches_
    std::set<std::tuple<std::size_t, std::uint64_t, std::size_t>> order{};  // of children that have slots: rank_of()
    std::string node_id{};                                                  // of a leaf
    std::vector<std::uint64_t> slots{};
  };
  std::tuple<std::size_t, std::uint64_t, std::size_t> rank_of(std::size_t branch) const;
  void add(std::size_t branch, std::size_t level, const std::string& node_id, NodeSlots& node);
  std::uint64_t take_from_fullest(std::size_t branch);
  void add_crowded(std::size_t branch, bool is_crowded, std::set<std::string>& into) const;

  std::vector<std::string> levels_;  // descriptors that name a label
  std::vector<Branch> branches_;     // 0 is the root
};

}  // namespace skein::plan
