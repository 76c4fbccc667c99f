#include "events/views/removal_memory.h"

#include <algorithm>

#include "events/views/aggregates.h"

namespace skein {

void RemovalMemory::issued_for(std::int64_t cert_ns) {
  removed_.set_longest_cert_ns(std::max(removed_.longest_cert_ns(), cert_ns));
}

void RemovalMemory::note(const std::string& node_id, std::int64_t at_ns) {
  int past = 0;
  for (; past < removed_.nodes_size() && removed_.nodes(past).until_ns() <= at_ns; ++past)
    sum_ -= DigestSum::of(DigestKind::removal, removed_.nodes(past));
  removed_.mutable_nodes()->DeleteSubrange(0, past);
  RemovedNodes::Node& node = *removed_.add_nodes();
  node.set_id(node_id);
  node.set_until_ns(at_ns + removed_.longest_cert_ns());
  sum_ += DigestSum::of(DigestKind::removal, node);
}

void RemovalMemory::restore(const RemovedNodes& removed) {
  removed_ = removed;
  sum_ = {};
  for (const RemovedNodes::Node& node : removed_.nodes()) sum_ += DigestSum::of(DigestKind::removal, node);
}

bool RemovalMemory::contains(std::string_view node_id) const {
  return std::ranges::any_of(removed_.nodes(), [&](const auto& node) { return node.id() == node_id; });
}

}  // namespace skein
