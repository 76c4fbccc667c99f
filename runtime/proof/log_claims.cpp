// LogHeads: puts the proofs of records and of older heads into a claim.
#include <algorithm>
#include <utility>

#include "events/proof/claim.h"
#include "runtime/proof/dropped_heads.h"
#include "runtime/proof/log_heads.h"

namespace skein {

Result<std::string> LogHeads::digest_before(LogIndex index) const {
  const LogPosition base = parts_.log->base();
  if (base.index == prev(index)) return base.digest;
  const auto before = parts_.log->read(prev(index), {1, 1});
  if (!before) return before.refusal();
  return before->front()->digest();
}

Result<ProvenRecord> LogHeads::prove_record(LogIndex index, std::uint64_t size) {
  if (index == LogIndex{} || index.value() > size)
    return Refusal{Errc::not_found, "there is no record " + std::to_string(index.value()) + " in the log"};
  const auto record = parts_.log->read(index, {1, 1});
  if (!record) return explain_dropped(running_gateway().get(), index, record.refusal());
  const Result<std::string> previous = digest_before(index);
  if (!previous) return previous.refusal();
  const Result<Digests> path = tree_.inclusion(index, size);
  if (!path) return path.refusal();
  return proven_record(*record->front(), *previous, *path);
}

Result<Claim> LogHeads::claim_by(const Made& made, const std::vector<LogIndex>& records,
                                 const std::vector<std::uint64_t>& older) {
  Claim claim;
  claim.set_version(kClaimVersion);
  claim.set_checkpoint(made.signed_head.checkpoint);
  claim.set_voters(made.signed_head.voters);
  for (const std::string& manager : made.signed_head.managers) claim.add_managers(manager);
  for (const LogIndex index : records) {
    Result<ProvenRecord> proven = prove_record(index, made.head.size);
    if (!proven) return proven.refusal();
    *claim.add_records() = *std::move(proven);
  }
  std::vector<std::uint64_t> sizes = older;
  {
    const MutexLock lock{memory_mutex_};
    const std::vector<std::uint64_t> own = memory_->sizes_for_claims();
    sizes.insert(sizes.end(), own.begin(), own.end());
  }
  if (const LogIndex base = parts_.log->base().index; base == segment_end(base))
    sizes.push_back(base.value());  // ties the archive to this head
  std::sort(sizes.begin(), sizes.end());
  sizes.erase(std::unique(sizes.begin(), sizes.end()), sizes.end());
  for (const std::uint64_t size : sizes) {
    if (size == 0 || size >= made.head.size) continue;
    const Result<Digests> path = tree_.consistency(size, made.head.size);
    const bool dropped = !path && path.refusal().code == Errc::not_found;
    if (dropped && std::ranges::find(older, size) == older.end()) continue;
    if (!path) return dropped ? head_was_dropped(size, path.refusal()) : path.refusal();
    OlderHead& head = *claim.add_older_heads();
    head.set_size(size);
    for (const Digest& hash : *path) head.add_path(hash.data(), hash.size());
  }
  return claim;
}

}  // namespace skein
