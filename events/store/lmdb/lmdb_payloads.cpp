#include "events/store/lmdb/lmdb_payloads.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::size_t kSlotNumberBytes = 4;
constexpr std::string_view kErasuresMarked = "erasures_marked";  // in `meta`: a destroyed key is told from a lost one

SealedPlace place_of(const std::string& digest) { return {"payloads", digest}; }

}  // namespace

Result<std::unique_ptr<LmdbPayloads>> LmdbPayloads::open(LmdbEnv& env, const Sealer& sealer, MDB_dbi meta,
                                                         MDB_dbi dbi) {
  std::unique_ptr<LmdbPayloads> payloads{new LmdbPayloads{env, sealer, dbi}};
  const auto all = payloads->stored();
  if (!all) return all.refusal();
  KeySlots::Owners used;
  for (const Stored& one : *all)
    if (!used.emplace(one.slot, one.digest).second) return payloads->damaged();
  auto slots = KeySlots::open(env.directory() + "/payload.keys", sealer, used, env.read_only());
  if (!slots) return slots.refusal();
  payloads->slots_.emplace(std::move(*slots));
  if (env.read_only()) return payloads;
  if (auto whole = payloads->finish_erasures(meta, *all); !whole) return whole.refusal();
  return payloads;
}

Refusal LmdbPayloads::damaged() const {
  return {Errc::fault, "the event log in " + env_.directory() +
                           " is damaged: a payload cannot be verified; if no other manager supplies it, "
                           "restore a backup, or remove this manager from the swarm and join it again"};
}

Refusal LmdbPayloads::keys_lost(std::size_t count) const {
  return {Errc::fault, env_.directory() + "/payload.keys is missing the keys of " + std::to_string(count) +
                           " payloads (secrets, configs, keys of the swarm); restore the newest file, restore a "
                           "backup, or remove this manager from the swarm and join it again"};
}

Result<std::vector<LmdbPayloads::Stored>> LmdbPayloads::stored() const {
  LmdbTxn txn;
  LmdbCursor cursor;
  if (auto begun = env_.begin_read(txn); !begun) return begun.refusal();
  if (const int code = cursor.open(txn, dbi_); code != 0) return env_.refusal(code);
  if (auto whole = env_.check_count(txn, dbi_); !whole) return whole.refusal();
  std::vector<Stored> all;
  int code = cursor.move(MDB_FIRST);
  for (; code == 0; code = cursor.move(MDB_NEXT)) {
    if (cursor.value().size() < kSlotNumberBytes) return damaged();
    all.push_back({std::string{cursor.key()}, decode_u32(cursor.value())});
  }
  if (code != MDB_NOTFOUND) return env_.refusal(code);
  return all;
}

Result<std::vector<std::string>> LmdbPayloads::digests() const {
  auto all = stored();
  if (!all) return all.refusal();
  std::vector<std::string> found;
  for (Stored& one : *all) found.push_back(std::move(one.digest));
  return found;
}

Result<bool> LmdbPayloads::marks_erasures(MDB_dbi meta) const {
  LmdbTxn txn;
  std::optional<std::string_view> marked;
  if (auto begun = env_.begin_read(txn); !begun) return begun.refusal();
  if (const int code = txn.get(meta, kErasuresMarked, marked); code != 0) return env_.refusal(code);
  return marked.has_value();
}

// A crash may have come between a key and its payload. Releases that did not mark destroyed keys left zeros there; if
// nothing but zeros is left, they were not all erased.
Result<void> LmdbPayloads::finish_erasures(MDB_dbi meta, const std::vector<Stored>& all) {
  const auto marks = marks_erasures(meta);
  if (!marks) return marks.refusal();
  const bool marked = *marks;
  std::vector<Stored> erased;
  std::size_t lost = 0;
  for (const Stored& one : all) {
    const auto key = slots_->get(one.slot, one.digest);
    if (key) continue;
    const bool gone = key.refusal().code == Errc::not_found || (!marked && slots_->is_empty(one.slot));
    gone ? erased.push_back(one) : static_cast<void>(++lost);
  }
  if (!marked && erased.size() > 1 && erased.size() == all.size()) lost = all.size();
  if (lost > 0) return keys_lost(lost);
  if (marked && erased.empty()) return {};
  const Result<void> done = forget(meta, erased);
  return done || done.refusal().code != Errc::exhausted ? done : Result<void>{};  // with a full disk: next time
}

Result<void> LmdbPayloads::forget(MDB_dbi meta, const std::vector<Stored>& erased) {
  LmdbTxn txn;
  if (auto begun = env_.begin_write(txn); !begun) return begun;
  for (const Stored& one : erased)
    if (const int code = txn.del(dbi_, one.digest); code != 0) return env_.refusal(code);
  if (const int code = txn.put(meta, kErasuresMarked, "1"); code != 0) return env_.refusal(code);
  if (auto done = env_.commit(txn); !done) return done;
  for (const Stored& one : erased) slots_->clear(one.slot);
  return {};
}

// One that was erased meanwhile is not lost.
Result<void> LmdbPayloads::verify_keys() const {
  const auto all = stored();
  if (!all) return all.refusal();
  std::size_t lost = 0;
  for (const Stored& one : *all) {
    const auto key = slots_->get(one.slot, one.digest);
    if (key || key.refusal().code == Errc::not_found) continue;
    const auto now = value(one.digest);
    if (!now) return now.refusal();
    lost += *now && (*now)->size() >= kSlotNumberBytes && decode_u32(**now) == one.slot ? 1 : 0;
  }
  return lost == 0 ? Result<void>{} : keys_lost(lost);
}

// One that was erased meanwhile is not damaged.
Result<std::uint64_t> LmdbPayloads::verify(const Counted& counted) const {
  const auto all = stored();
  if (!all) return all.refusal();
  for (std::uint64_t done = 0; const Stored& one : *all) {
    if (counted) counted(done++, all->size());
    Result<Payload> payload = get(one.digest);
    if (!payload && payload.refusal().code == Errc::not_found) continue;
    if (!payload) return payload.refusal();
    const bool good = payload_digest(payload->salt(), payload->data()) == one.digest;
    OPENSSL_cleanse(payload->mutable_data()->data(), payload->data().size());
    if (!good) return damaged();
  }
  return all->size();
}

// Each digest once: the same digest is the same content.
Result<std::vector<const Payload*>> LmdbPayloads::not_stored(LmdbTxn& txn, const std::vector<Payload>& payloads) const {
  std::vector<const Payload*> fresh;
  std::unordered_set<std::string_view> seen;  // for look-up only
  for (const Payload& payload : payloads) {
    std::optional<std::string_view> known;
    if (const int code = txn.get(dbi_, payload.digest(), known); code != 0) return env_.refusal(code);
    if (!known && seen.insert(payload.digest()).second) fresh.push_back(&payload);
  }
  return fresh;
}

Result<void> LmdbPayloads::put(LmdbTxn& txn, const std::vector<Payload>& payloads, Slots& taken) {
  const auto fresh = not_stored(txn, payloads);
  if (!fresh) return fresh.refusal();
  if (fresh->empty()) return {};
  std::vector<KeySlots::NewKey> keys;
  keys.reserve(fresh->size());
  for (const DataKey& key : DataKey::random(fresh->size())) keys.push_back({(*fresh)[keys.size()]->digest(), key});
  const auto slots = slots_->put(keys);
  if (!slots) return slots.refusal();
  taken.insert(taken.end(), slots->begin(), slots->end());
  Sealer sealer{keys.front().key};
  for (std::size_t at = 0; at < keys.size(); ++at) {
    sealer.change_key(keys[at].key);
    std::string plain = (*fresh)[at]->SerializeAsString();
    const std::string value = encode_u32((*slots)[at]) + sealer.seal(place_of(keys[at].digest), plain);
    OPENSSL_cleanse(plain.data(), plain.size());
    if (const int code = txn.put(dbi_, keys[at].digest, value); code != 0) return env_.refusal(code);
  }
  return slots_->sync();
}

void LmdbPayloads::give_back(const Slots& taken) {
  for (const std::uint32_t slot : taken) slots_->release(slot);
}

Result<std::optional<std::string>> LmdbPayloads::value(const std::string& digest) const {
  LmdbTxn txn;
  std::optional<std::string_view> found;
  if (auto begun = env_.begin_read(txn); !begun) return begun.refusal();
  if (digest.empty()) return std::optional<std::string>{};  // LMDB has no empty keys
  if (const int code = txn.get(dbi_, digest, found); code != 0) return env_.refusal(code);
  return found ? std::optional{std::string{*found}} : std::nullopt;
}

Result<Payload> LmdbPayloads::get(const std::string& digest) const {
  const auto found = value(digest);
  if (!found) return found.refusal();
  if (!*found) return Refusal{Errc::not_found, "payload was erased or has not been received yet"};
  const std::string_view bytes = **found;
  if (bytes.size() < kSlotNumberBytes) return damaged();
  const auto key = slots_->get(decode_u32(bytes), digest);
  if (!key) return key.refusal();
  std::string plain;
  Payload payload;
  if (!Sealer{*key}.unseal(place_of(digest), bytes.substr(kSlotNumberBytes), plain)) return damaged();
  const bool parsed = payload.ParseFromString(plain);
  OPENSSL_cleanse(plain.data(), plain.size());
  if (!parsed || payload.digest() != digest) return damaged();
  return payload;
}

// The key goes first: once it is gone nothing can bring the payload back, whatever happens to the rest.
Result<void> LmdbPayloads::erase(const std::string& digest) {
  const auto found = value(digest);
  if (!found) return found.refusal();
  if (!*found) return {};
  if ((*found)->size() < kSlotNumberBytes) return damaged();
  // A damaged value may name the slot of another payload, or one that is free or does not exist.
  const std::optional<std::uint32_t> slot = slots_->find(digest, decode_u32(**found));
  if (auto destroyed = slot ? slots_->destroy(*slot) : Result<void>{}; !destroyed) return destroyed;
  LmdbTxn txn;
  if (auto begun = env_.begin_write(txn); !begun) return begun.refusal();
  if (const int code = txn.del(dbi_, digest); code != 0) return env_.refusal(code);
  if (auto done = env_.commit(txn); !done) return done;
  if (slot) slots_->clear(*slot);
  return {};
}

}  // namespace skein
