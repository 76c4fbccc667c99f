// KeySlots: the sealed keys of payloads, in a file where a key can truly be destroyed.
//
// LMDB never writes in place: a deleted value, and older copies of its page, stay in the file until some later commit
// happens to reuse them. So each payload's own key lies outside LMDB, in a slot of this file, and erasing overwrites
// that slot in place and flushes; what is left of the payload anywhere is then noise. (The promise ends at the file:
// what a flash disk keeps of an overwritten block is beyond any program; the whole key file is sealed under the data
// key for that reason.)
//
//   file = slot 0 | slot 1 | ...       slot = sealed key (60 bytes) || 4 zero bytes       64 zero bytes: empty
//   60 zero bytes || "gone": the key was destroyed, and LMDB may still refer to it. So zeros where LMDB expects a key
//   are a loss, not an erased payload.
//
// Which slot is whose is written with the payload in LMDB. Owned by LmdbLog; one writer, readers at once.
// Errors: Errc::fault naming the file.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/store/disk_file.h"
#include "events/store/sealing.h"

namespace skein {

class KeySlots {
 public:
  using Owners = std::map<std::uint32_t, std::string_view>;  // the slots LMDB refers to, with their payloads' digests
  // `sealer` must outlive this.
  static Result<KeySlots> open(const std::string& path, const Sealer& sealer, const Owners& used,
                               bool read_only = false);

  struct NewKey {
    std::string digest;  // to which it is bound
    DataKey key;
  };
  // Takes a free slot for each key, or none. Durable only after sync().
  Result<std::vector<std::uint32_t>> put(const std::vector<NewKey>& keys);
  Result<void> sync() { return file_.sync(); }
  // not_found: erased. fault: lost or damaged, or a wrong data key.
  Result<DataKey> get(std::uint32_t slot, const std::string& digest) const;
  bool is_empty(std::uint32_t slot) const;  // zeros
  // Tries `expected`, then all slots. It does not read the file, which may be damaged. Only the writer calls it.
  std::optional<std::uint32_t> find(std::string_view digest, std::uint32_t expected) const;
  Result<void> destroy(std::uint32_t slot);  // durable on return; the slot stays taken until release()
  void clear(std::uint32_t slot);            // and releases it: LMDB does not refer to it any more
  void release(std::uint32_t slot);
  const DiskFile& file() const { return file_; }

 private:
  KeySlots(DiskFile file, const Sealer& sealer) : file_{std::move(file)}, sealer_{&sealer} {}
  DiskFile file_;
  const Sealer* sealer_;
  std::vector<std::uint32_t> free_;
  std::vector<std::size_t> owners_;  // for each slot of the file: a hash of its digest, or 0 if it is free
};

}  // namespace skein
