// LmdbLog: erasing the values of records.
#include <optional>
#include <utility>

#include "events/store/chain.h"
#include "events/store/erasure_cover.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "events/store/lmdb/lmdb_log.h"

namespace skein {
namespace {

constexpr std::string_view kErasedUptoKey = "erased";  // in `meta`

}  // namespace

Result<void> LmdbLog::erase_records(std::span<const LogIndex> records, LogIndex by) {
  const std::lock_guard writing{writing_};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  if (auto erased = records_->erase(txn, records, by); !erased) return erased;
  return env_->commit(txn);
}

Result<void> LmdbLog::scrub() {
  {
    const std::lock_guard writing{writing_};
    std::string{}.swap(scratch_);
  }
  if (auto scrubbed = env_->scrub(); !scrubbed) return scrubbed;
  records_->forget_blocks();
  return {};
}

// A mark that cannot be read counts as none, which only makes the erasures run again.
Result<ErasureMark> LmdbLog::erasure_mark() const {
  ErasureMark mark{.additions = additions_};
  LmdbTxn txn;
  std::optional<std::string_view> sealed;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (const int code = txn.get(meta_, kErasedUptoKey, sealed); code != 0) return env_->refusal(code);
  std::string plain;
  if (sealed && sealer_.unseal({"meta", kErasedUptoKey}, *sealed, plain) && plain.size() == sizeof(std::uint64_t))
    mark.upto = LogIndex{decode_u64(plain)};
  return mark;
}

Result<void> LmdbLog::note_erased(const ErasureMark& mark) {
  const std::lock_guard writing{writing_};
  if (mark.additions != additions_) return {};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  const std::string sealed = sealer_.seal({"meta", kErasedUptoKey}, encode_u64(mark.upto.value()));
  if (const int code = txn.put(meta_, kErasedUptoKey, sealed); code != 0) return env_->refusal(code);
  return env_->commit(txn);
}

Result<void> LmdbLog::forget_erased() {
  const std::lock_guard writing{writing_};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  return commit_older(txn);
}

// The count rises after the commit: whoever has read the old mark has read the old count, too.
Result<void> LmdbLog::commit_older(LmdbTxn& txn) {
  if (const int code = txn.del(meta_, kErasedUptoKey); code != 0) return env_->refusal(code);
  Result<void> done = env_->commit(txn);
  ++additions_;
  return done;
}

Result<std::size_t> LmdbLog::verify_erased_too(LogIndex from, ReadBounds bounds, const EventLog& whole) const {
  std::vector<std::pair<LogIndex, LogIndex>> erased;
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  const auto note = [&erased](LogIndex index, std::string_view, std::string_view canonical) -> Result<void> {
    if (const LogIndex by = erased_by(canonical); by != LogIndex{}) erased.emplace_back(index, by);
    return {};
  };
  Result<std::size_t> verified = records_->walk(txn, from, bounds, {note});
  ErasureCover cover{whole};
  for (const auto& [record, by] : erased)
    if (auto named = cover.check_record(record, by); !named) return named.refusal();
  return verified;
}

}  // namespace skein
