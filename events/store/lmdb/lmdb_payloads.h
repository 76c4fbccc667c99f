// LmdbPayloads: detached payloads, each sealed under a key of its own that can be destroyed (key_slots.h).
//
// Value: slot of the key (4 bytes) || the Payload sealed under that key. Put happens inside the log's write
// transaction; the keys are flushed before it commits, so a committed payload always has its key. Threads: one writer,
// any number of readers. Errors: Errc::fault; not_found for what was erased.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/store/event_log.h"
#include "events/store/key_slots.h"
#include "events/store/lmdb/lmdb_env.h"
#include "events/store/sealing.h"

namespace skein {

class LmdbPayloads {
 public:
  // `env` and `sealer` must outlive this. Refused: payloads have lost their keys, unless `env` only reads.
  static Result<std::unique_ptr<LmdbPayloads>> open(LmdbEnv& env, const Sealer& sealer, MDB_dbi meta, MDB_dbi dbi);

  // Slots taken for a transaction that is not committed yet.
  using Slots = std::vector<std::uint32_t>;
  Result<void> put(LmdbTxn& txn, const std::vector<Payload>& payloads, Slots& taken);
  void give_back(const Slots& taken);  // the transaction failed

  Result<Payload> get(const std::string& digest) const;
  Result<std::vector<std::string>> digests() const;
  Result<void> erase(const std::string& digest);
  using Counted = std::function<void(std::uint64_t done, std::uint64_t total)>;
  Result<std::uint64_t> verify(const Counted& counted = {}) const;  // each of them: how many there are; any thread
  Result<void> check_in_place() const { return slots_->file().check_in_place(); }
  Result<void> verify_keys() const;  // that the key of each payload is there; any thread

 private:
  struct Stored {
    std::string digest;
    std::uint32_t slot = 0;
  };
  LmdbPayloads(LmdbEnv& env, const Sealer& sealer, MDB_dbi dbi) : env_{env}, sealer_{sealer}, dbi_{dbi} {}
  Result<std::vector<Stored>> stored() const;
  Result<bool> marks_erasures(MDB_dbi meta) const;
  Result<void> finish_erasures(MDB_dbi meta, const std::vector<Stored>& all);
  Result<void> forget(MDB_dbi meta, const std::vector<Stored>& erased);
  Refusal keys_lost(std::size_t count) const;
  Result<std::vector<const Payload*>> not_stored(LmdbTxn& txn, const std::vector<Payload>& payloads) const;
  Result<std::optional<std::string>> value(const std::string& digest) const;
  Refusal damaged() const;

  LmdbEnv& env_;
  const Sealer& sealer_;
  MDB_dbi dbi_;
  std::optional<KeySlots> slots_;
};

}  // namespace skein
