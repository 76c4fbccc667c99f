// What a manager keeps of the Merkle tree (merkle.h) over records that were dropped: a DroppedTree.
//
// The roots of its spans are enough to compute later heads, and to prove later records and heads. To prove that the log
// extends a head that ends inside a span, the hashes beside the path to its last leaf are needed, too. They are kept
// for the heads that were signed. Pure; any thread.
#pragma once
#include <cstdint>
#include <optional>
#include <span>

#include "events/proto/retention.pb.h"
#include "events/store/merkle.h"

namespace skein {

// A head needs 13 at most. Beyond this number, those of the oldest spans are removed.
inline constexpr int kDroppedNodesMax = 250'000;

bool is_tree_of(const DroppedTree& tree, std::uint64_t records);  // it is well-formed, and covers so many
Digests span_roots(const DroppedTree& tree);

// Adds the next span. `head_sizes`: rising; those outside of the span are ignored. REQUIRES tree.span() leaves.
void add_span(DroppedTree& tree, const Digests& leaves, std::span<const std::uint64_t> head_sizes);

// The root over the leaves [begin, end) of one span, as a RangeRoot is asked for it; nullopt: it was not kept.
std::optional<Digest> kept_root(const DroppedTree& tree, std::uint64_t begin, std::uint64_t end);

}  // namespace skein
