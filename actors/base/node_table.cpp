#include "actors/base/node_table.h"

#include <algorithm>
#include <utility>

namespace skein {
namespace {

constexpr std::size_t kLeafMax = 128;  // about the root of what a large swarm has

}  // namespace

NodeTable::NodeTable(const std::vector<NodePtr>& nodes) {
  Leaf all;
  for (const NodePtr& node : nodes) all.push_back({Key{node->id()}, node});
  std::ranges::sort(all, {}, &Entry::key);
  for (auto from = all.cbegin(); from != all.cend();) {
    const auto upto = from + std::min<std::ptrdiff_t>(kLeafMax, all.cend() - from);
    leaves_.push_back(std::make_shared<const Leaf>(from, upto));
    from = upto;
  }
}

// The last one that begins at `key` or before. REQUIRES: there is a leaf.
std::size_t NodeTable::leaf_for(const Key& key) const {
  const auto after = std::ranges::upper_bound(leaves_, key, {}, [](const auto& leaf) { return leaf->front().key; });
  return after == leaves_.begin() ? 0 : static_cast<std::size_t>(after - leaves_.begin()) - 1;
}

NodePtr NodeTable::find(std::string_view id) const {
  if (leaves_.empty()) return nullptr;
  const Key key{id};
  const Leaf& leaf = *leaves_[leaf_for(key)];
  const auto at = std::ranges::lower_bound(leaf, key, {}, &Entry::key);
  return at != leaf.end() && at->key == key ? at->node : nullptr;
}

NodeTable NodeTable::with(NodePtr node) const {
  NodeTable made{*this};
  const Key key{node->id()};
  Entry entry{key, std::move(node)};
  if (leaves_.empty()) {
    made.leaves_.push_back(std::make_shared<const Leaf>(1, entry));
    return made;
  }
  const std::size_t number = leaf_for(key);
  Leaf leaf = *leaves_[number];
  const auto at = std::ranges::lower_bound(leaf, key, {}, &Entry::key);
  if (at != leaf.end() && at->key == key)
    *at = std::move(entry);
  else
    leaf.insert(at, std::move(entry));
  if (leaf.size() > kLeafMax) {
    const auto half = leaf.begin() + static_cast<std::ptrdiff_t>(leaf.size() / 2);
    const auto behind = made.leaves_.begin() + static_cast<std::ptrdiff_t>(number) + 1;
    made.leaves_.insert(behind, std::make_shared<const Leaf>(half, leaf.end()));
    leaf.erase(half, leaf.end());
  }
  made.leaves_[number] = std::make_shared<const Leaf>(std::move(leaf));
  return made;
}

NodeTable NodeTable::without(std::string_view id) const {
  if (!find(id)) return *this;
  NodeTable made{*this};
  const std::size_t number = leaf_for(Key{id});
  Leaf leaf = *leaves_[number];
  std::erase_if(leaf, [&](const Entry& entry) { return entry.key.id == id; });
  if (leaf.empty())
    made.leaves_.erase(made.leaves_.begin() + static_cast<std::ptrdiff_t>(number));
  else
    made.leaves_[number] = std::make_shared<const Leaf>(std::move(leaf));
  return made;
}

}  // namespace skein
