// The Merkle tree over the log's records (RFC 6962 and RFC 9162, section 2.1): proves with a few dozen hashes that the
// log contains a record, or that it was only extended.
//
// Leaf i stands for the record at index i + 1. Its data is that record's digest (store/chain.h), so it covers the
// record and all before it. A leaf hashes to SHA-256(0x00 || data), an inner node to SHA-256(0x01 || left || right).
// Pure; any thread. Sizes are numbers of leaves; ranges are [begin, end).
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/store/chain.h"

namespace skein {

using Digests = std::vector<Digest>;

std::optional<Digest> digest_of(std::string_view bytes);  // nullopt: not 32 bytes
Digest leaf_hash(std::string_view data);
Digest node_hash(const Digest& left, const Digest& right);

// Computes the root of leaves that are added in order. Needs memory for one hash for each bit of their number.
class RootHasher {
 public:
  RootHasher() = default;
  // Continues after `size` leaves. REQUIRES one of `subtrees` for each bit of `size` that is set.
  RootHasher(std::uint64_t size, Digests subtrees);

  void add(const Digest& leaf);
  std::uint64_t size() const { return size_; }
  Digest root() const;  // of no leaves: SHA-256 of nothing
  const Digests& subtrees() const { return complete_; }
  bool operator==(const RootHasher&) const = default;

 private:
  std::uint64_t size_ = 0;
  Digests complete_;  // roots of the complete subtrees, largest first
};

// Of leaves, or of the roots of consecutive subtrees that have the same size.
Digest root_over(std::span<const Digest> hashes);

// Returns the root over a range of leaves. Called only for subtrees: `begin` is a multiple of a power of two that is
// not less than end - begin.
using RangeRoot = std::function<Result<Digest>(std::uint64_t begin, std::uint64_t end)>;

// The size of the left one of the two subtrees of a range with `size` leaves. REQUIRES size > 1.
std::uint64_t left_leaves(std::uint64_t size);

// REQUIRES leaf < size; old_size <= size.
Result<Digests> inclusion_path(std::uint64_t leaf, std::uint64_t size, const RangeRoot& root);
Result<Digests> consistency_path(std::uint64_t old_size, std::uint64_t size, const RangeRoot& root);

// The root of a tree of `size` leaves in which `hash` is leaf number `leaf`; nullopt: the path does not fit the sizes.
std::optional<Digest> root_by_inclusion(const Digest& hash, std::uint64_t leaf, std::uint64_t size,
                                        const Digests& path);

struct TreeHead {
  std::uint64_t size = 0;
  Digest root{};
  bool operator==(const TreeHead&) const = default;
};
// Whether the first `old.size` leaves of `now` are the leaves of `old`, as `path` proves.
bool is_extension(const TreeHead& old, const TreeHead& now, const Digests& path);

}  // namespace skein
