#include "events/store/merkle.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace skein {

std::optional<Digest> digest_of(std::string_view bytes) {
  Digest digest;
  if (bytes.size() != digest.size()) return std::nullopt;
  std::copy(bytes.begin(), bytes.end(), digest.begin());
  return digest;
}

Digest leaf_hash(std::string_view data) { return sha256(std::string_view{"\0", 1}, data); }

Digest node_hash(const Digest& left, const Digest& right) {
  std::array<char, 1 + 2 * kDigestBytes> bytes;
  bytes[0] = 1;
  std::memcpy(bytes.data() + 1, left.data(), kDigestBytes);
  std::memcpy(bytes.data() + 1 + kDigestBytes, right.data(), kDigestBytes);
  return sha256({bytes.data(), bytes.size()});
}

RootHasher::RootHasher(std::uint64_t size, Digests subtrees) : size_{size}, complete_{std::move(subtrees)} {
  CHECK(complete_.size() == static_cast<std::size_t>(std::popcount(size)));
}

void RootHasher::add(const Digest& leaf) {
  Digest hash = leaf;
  for (std::uint64_t subtrees = size_; (subtrees & 1) != 0; subtrees >>= 1) {
    hash = node_hash(complete_.back(), hash);
    complete_.pop_back();
  }
  complete_.push_back(hash);
  ++size_;
}

Digest RootHasher::root() const {
  if (complete_.empty()) return sha256({});
  Digest hash = complete_.back();
  for (std::size_t i = complete_.size() - 1; i-- > 0;) hash = node_hash(complete_[i], hash);
  return hash;
}

Digest root_over(std::span<const Digest> hashes) {
  RootHasher hasher;
  for (const Digest& hash : hashes) hasher.add(hash);
  return hasher.root();
}

std::uint64_t left_leaves(std::uint64_t size) {
  CHECK(size > 1);
  return std::bit_floor(size - 1);
}

// Descends from the root to the leaf. A path begins at the leaf, so it is reversed at the end.
Result<Digests> inclusion_path(std::uint64_t leaf, std::uint64_t size, const RangeRoot& root) {
  CHECK(leaf < size);
  Digests path;
  std::uint64_t begin = 0, end = size;
  while (end - begin > 1) {
    const std::uint64_t middle = begin + left_leaves(end - begin);
    const bool goes_left = leaf < middle;
    const Result<Digest> sibling = goes_left ? root(middle, end) : root(begin, middle);
    if (!sibling) return sibling.refusal();
    path.push_back(*sibling);
    (goes_left ? end : begin) = middle;
  }
  std::reverse(path.begin(), path.end());
  return path;
}

Result<Digests> consistency_path(std::uint64_t old_size, std::uint64_t size, const RangeRoot& root) {
  CHECK(old_size <= size);
  Digests path;
  std::uint64_t begin = 0, end = size;
  if (old_size == 0) return path;
  while (old_size != end) {
    const std::uint64_t middle = begin + left_leaves(end - begin);
    const bool goes_left = old_size <= middle;
    const Result<Digest> sibling = goes_left ? root(middle, end) : root(begin, middle);
    if (!sibling) return sibling.refusal();
    path.push_back(*sibling);
    (goes_left ? end : begin) = middle;
  }
  if (begin != 0) {  // otherwise the last hash is the old root, which the verifier has
    const Result<Digest> last = root(begin, end);
    if (!last) return last.refusal();
    path.push_back(*last);
  }
  std::reverse(path.begin(), path.end());
  return path;
}

// RFC 9162, 2.1.3.2.
std::optional<Digest> root_by_inclusion(const Digest& hash, std::uint64_t leaf, std::uint64_t size,
                                        const Digests& path) {
  if (leaf >= size) return std::nullopt;
  std::uint64_t node = leaf, last = size - 1;
  Digest root = hash;
  for (const Digest& sibling : path) {
    if (last == 0) return std::nullopt;
    if ((node & 1) != 0 || node == last) {
      root = node_hash(sibling, root);
      for (; (node & 1) == 0 && node != 0; node >>= 1) last >>= 1;
    } else {
      root = node_hash(root, sibling);
    }
    node >>= 1;
    last >>= 1;
  }
  return last == 0 ? std::optional{root} : std::nullopt;
}

// RFC 9162, 2.1.4.2.
bool is_extension(const TreeHead& old, const TreeHead& now, const Digests& path) {
  if (old.size == 0 || old.size == now.size) return path.empty() && (old.size == 0 || old.root == now.root);
  if (old.size > now.size) return false;
  Digests hashes = path;
  if (std::has_single_bit(old.size)) hashes.insert(hashes.begin(), old.root);
  if (hashes.empty()) return false;
  std::uint64_t node = old.size - 1, last = now.size - 1;
  for (; (node & 1) != 0; node >>= 1) last >>= 1;
  Digest old_root = hashes.front(), new_root = hashes.front();
  for (std::size_t i = 1; i < hashes.size(); ++i) {
    if (last == 0) return false;
    if ((node & 1) != 0 || node == last) {
      old_root = node_hash(hashes[i], old_root);
      new_root = node_hash(hashes[i], new_root);
      for (; (node & 1) == 0 && node != 0; node >>= 1) last >>= 1;
    } else {
      new_root = node_hash(new_root, hashes[i]);
    }
    node >>= 1;
    last >>= 1;
  }
  return last == 0 && old_root == old.root && new_root == now.root;
}

}  // namespace skein
