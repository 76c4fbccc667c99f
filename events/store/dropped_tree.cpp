#include "events/store/dropped_tree.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

namespace skein {
namespace {

using LeafRange = std::pair<std::uint64_t, std::uint64_t>;

LeafRange range_of_node(const DroppedTree::Node& node) { return {node.begin(), node.end()}; }

// Descends as consistency_path() does, from the span to the largest subtree that ends with the head.
void add_path_of_head(std::uint64_t size, LeafRange span, std::set<LeafRange>& ranges) {
  std::uint64_t begin = span.first, end = span.second;
  while (end != size) {
    const std::uint64_t middle = begin + (end - begin) / 2;
    const bool goes_left = size <= middle;
    ranges.insert(goes_left ? LeafRange{middle, end} : LeafRange{begin, middle});
    begin = goes_left ? begin : middle;
    end = goes_left ? middle : end;
  }
  ranges.emplace(begin, end);
}

void remove_oldest_nodes(DroppedTree& tree) {
  int excess = tree.nodes_size() - kDroppedNodesMax;
  if (excess <= 0) return;
  const std::uint64_t span = tree.nodes(excess - 1).begin() / tree.span();
  while (excess < tree.nodes_size() && tree.nodes(excess).begin() / tree.span() == span) ++excess;
  tree.mutable_nodes()->DeleteSubrange(0, excess);
}

}  // namespace

bool is_tree_of(const DroppedTree& tree, std::uint64_t records) {
  const auto has_hash = [](const DroppedTree::Node& node) { return node.hash().size() == kDigestBytes; };
  return std::has_single_bit(tree.span()) && records % tree.span() == 0 && tree.roots().size() % kDigestBytes == 0 &&
         tree.roots().size() / kDigestBytes == records / tree.span() && std::ranges::all_of(tree.nodes(), has_hash) &&
         std::ranges::is_sorted(tree.nodes(), {}, range_of_node);
}

Digests span_roots(const DroppedTree& tree) {
  Digests roots(tree.roots().size() / kDigestBytes);
  for (std::size_t i = 0; i < roots.size(); ++i) tree.roots().copy(roots[i].data(), kDigestBytes, i * kDigestBytes);
  return roots;
}

void add_span(DroppedTree& tree, const Digests& leaves, std::span<const std::uint64_t> head_sizes) {
  CHECK(leaves.size() == tree.span());
  const std::uint64_t first = tree.roots().size() / kDigestBytes * tree.span(), end = first + tree.span();
  tree.mutable_roots()->append(view(root_over(leaves)));
  std::set<LeafRange> ranges;
  for (auto size = std::ranges::upper_bound(head_sizes, first); size != head_sizes.end() && *size < end; ++size)
    add_path_of_head(*size, {first, end}, ranges);
  for (const auto& [from, to] : ranges) {
    DroppedTree::Node& node = *tree.add_nodes();
    node.set_begin(from);
    node.set_end(to);
    node.set_hash(std::string{view(root_over(std::span{leaves}.subspan(from - first, to - from)))});
  }
  remove_oldest_nodes(tree);
}

std::optional<Digest> kept_root(const DroppedTree& tree, std::uint64_t begin, std::uint64_t end) {
  if (std::has_single_bit(end - begin)) {
    const auto node = std::ranges::lower_bound(tree.nodes(), LeafRange{begin, end}, {}, range_of_node);
    if (node == tree.nodes().end() || range_of_node(*node) != LeafRange{begin, end}) return std::nullopt;
    return digest_of(node->hash());
  }
  const std::uint64_t middle = begin + left_leaves(end - begin);
  const std::optional<Digest> left = kept_root(tree, begin, middle), right = kept_root(tree, middle, end);
  return left && right ? std::optional{node_hash(*left, *right)} : std::nullopt;
}

}  // namespace skein
