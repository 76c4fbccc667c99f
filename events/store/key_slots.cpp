#include "events/store/key_slots.h"

#include <fcntl.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <utility>

#include "events/base/check.h"

namespace skein {
namespace {

constexpr std::size_t kSlotBytes = 64;
constexpr std::size_t kSealedKeyBytes = DataKey::kBytes + kSealBytes;
constexpr std::string_view kGone = "gone";
static_assert(kSealedKeyBytes + kGone.size() == kSlotBytes);

// What is written over a key to destroy it, and over an empty slot.
std::string erased(bool gone) {
  std::string bytes(kSlotBytes, '\0');
  if (gone) bytes.replace(kSealedKeyBytes, kGone.size(), kGone);
  return bytes;
}

std::uint64_t offset_of(std::uint32_t slot) { return std::uint64_t{slot} * kSlotBytes; }

std::size_t owner_hash(std::string_view digest) { return std::hash<std::string_view>{}(digest) | 1U; }

SealedPlace slot_place(const std::string& digest) { return {"payload.keys", digest}; }

}  // namespace

Result<KeySlots> KeySlots::open(const std::string& path, const Sealer& sealer, const Owners& used, bool read_only) {
  auto file = DiskFile::open(path, read_only ? O_RDONLY : O_RDWR | O_CREAT);
  if (!file) return file.refusal();
  if (auto synced = read_only ? Result<void>{} : flush_folder_of(path); !synced) return synced.refusal();
  const auto size = file->size();
  if (!size) return size.refusal();
  KeySlots slots{std::move(*file), sealer};
  slots.owners_.resize(*size / kSlotBytes);  // a torn last slot was never referred to
  if (!used.empty() && used.rbegin()->first >= slots.owners_.size())
    return Refusal{Errc::fault, path +
                                    " is missing keys of payloads; restore it from a backup, or remove this manager "
                                    "from the swarm and join it again"};
  for (const auto& [slot, digest] : used) slots.owners_[slot] = owner_hash(digest);
  for (std::uint32_t slot = 0; slot < slots.owners_.size(); ++slot) {
    if (!used.contains(slot)) slots.free_.push_back(slot);
  }
  return slots;
}

// Slots that follow each other share one write.
Result<std::vector<std::uint32_t>> KeySlots::put(const std::vector<NewKey>& keys) {
  const std::size_t reused = std::min(keys.size(), free_.size());
  std::vector<std::uint32_t> slots{free_.end() - static_cast<std::ptrdiff_t>(reused), free_.end()};
  auto count = static_cast<std::uint32_t>(owners_.size());
  while (slots.size() < keys.size()) slots.push_back(count++);
  std::string run;
  for (std::size_t at = 0; at < keys.size(); ++at) {
    const std::size_t before = run.size();
    run.resize(before + kSlotBytes);
    sealer_->seal(slot_place(keys[at].digest), keys[at].key.bytes(), run.data() + before);
    if (at + 1 < keys.size() && slots[at + 1] == slots[at] + 1) continue;
    if (auto put = file_.write_at(offset_of(slots[at]) - before, run); !put) return put.refusal();
    run.clear();
  }
  free_.resize(free_.size() - reused);
  owners_.resize(count);
  for (std::size_t at = 0; at < keys.size(); ++at) owners_[slots[at]] = owner_hash(keys[at].digest);
  return slots;
}

Result<DataKey> KeySlots::get(std::uint32_t slot, const std::string& digest) const {
  std::array<char, kSlotBytes> bytes{};
  if (auto read = file_.read_at(offset_of(slot), bytes); !read) return read.refusal();
  if (std::string_view{bytes.data(), bytes.size()} == erased(true))
    return Refusal{Errc::not_found, "payload was erased"};
  std::string plain;
  if (!sealer_->unseal(slot_place(digest), {bytes.data(), kSealedKeyBytes}, plain))
    return Refusal{Errc::fault, file_.path() + " is damaged at slot " + std::to_string(slot)};
  const DataKey key = DataKey::from_bytes(plain);
  OPENSSL_cleanse(plain.data(), plain.size());
  return key;
}

bool KeySlots::is_empty(std::uint32_t slot) const {
  std::string bytes(kSlotBytes, '\0');
  return file_.read_at(offset_of(slot), bytes) && bytes == erased(false);
}

std::optional<std::uint32_t> KeySlots::find(std::string_view digest, std::uint32_t expected) const {
  const std::size_t owner = owner_hash(digest);
  if (expected < owners_.size() && owners_[expected] == owner) return expected;
  const auto found = std::ranges::find(owners_, owner);
  if (found == owners_.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - owners_.begin());
}

Result<void> KeySlots::destroy(std::uint32_t slot) {
  if (auto put = file_.write_at(offset_of(slot), erased(true)); !put) return put;
  return file_.sync();
}

void KeySlots::clear(std::uint32_t slot) {
  (void)file_.write_at(offset_of(slot), erased(false));
  release(slot);
}

void KeySlots::release(std::uint32_t slot) {
  owners_[slot] = 0;
  free_.push_back(slot);
}

}  // namespace skein
