// NodeTable: all nodes by id, as one leader sees them at one moment. Never changes: with() and without() make another
// one that shares nearly all of this, so that many actors can hold a table each and a change costs little in a large
// swarm.
//
// A B+-tree of height two; its leaves are sorted and never empty. Threads: any.
#pragma once
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "events/base/id_map.h"
#include "events/views/view.h"

namespace skein {

class NodeTable {
 public:
  NodeTable() = default;
  explicit NodeTable(const std::vector<NodePtr>& nodes);

  NodePtr find(std::string_view id) const;  // null: there is none
  NodeTable with(NodePtr node) const;       // in place of the one with its id
  NodeTable without(std::string_view id) const;

  // In the order of their ids.
  template <class Visit>
  void each(const Visit& visit) const {
    for (const auto& leaf : leaves_)
      for (const Entry& entry : *leaf) visit(entry.node);
  }

 private:
  // Ordered as ids are. `head` has the first eight bytes, so that a search seldom reads a node.
  struct Key {
    explicit Key(std::string_view node_id) : head{head_of_id(node_id)}, id{node_id} {}
    std::uint64_t head = 0;
    std::string_view id;
    auto operator<=>(const Key&) const = default;
  };
  struct Entry {
    Key key;  // points into the node
    NodePtr node;
  };
  using Leaf = std::vector<Entry>;
  std::size_t leaf_for(const Key& key) const;

  std::vector<std::shared_ptr<const Leaf>> leaves_;
};

}  // namespace skein
