#include "events/store/lmdb/leaf_check.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::size_t kEntryHeadBytes = 8;  // before the key: the sizes and flags

// The addresses of the entries of one page.
class LeafEntries {
 public:
  explicit LeafEntries(std::size_t page_bytes) : page_bytes_{page_bytes} {}

  // False: this entry reaches beyond its page, or those of the page before overlap.
  bool add(std::string_view key, std::string_view value) {
    const auto start = reinterpret_cast<std::uintptr_t>(key.data());
    const bool is_in_page = value.data() == key.data() + key.size();  // a large value has pages of its own
    const std::size_t bytes = key.size() + (is_in_page ? value.size() : sizeof(std::size_t));
    if (std::exchange(page_, start / page_bytes_) != start / page_bytes_ && !finish_page()) return false;
    ranges_.emplace_back(start - kEntryHeadBytes, start + bytes);
    return start % page_bytes_ + bytes <= page_bytes_;
  }

  // False: two entries overlap.
  bool finish_page() {
    std::sort(ranges_.begin(), ranges_.end());
    const auto overlap = [](const auto& one, const auto& next) { return one.second > next.first; };
    const bool is_sound = std::adjacent_find(ranges_.begin(), ranges_.end(), overlap) == ranges_.end();
    ranges_.clear();
    return is_sound;
  }

 private:
  const std::size_t page_bytes_;
  std::uintptr_t page_ = 0;
  std::vector<std::pair<std::uintptr_t, std::uintptr_t>> ranges_;
};

}  // namespace

int check_leaves(const LmdbTxn& txn, MDB_dbi dbi) {
  MDB_stat stat{};
  if (const int code = mdb_stat(txn.raw(), dbi, &stat); code != 0) return code;
  // An address tells the page only if the map is aligned to pages. A file from a machine with larger ones is not.
  const bool knows_pages = stat.ms_psize <= static_cast<unsigned>(::getpagesize());
  LeafEntries entries{stat.ms_psize};
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, dbi); code != 0) return code;
  int code = cursor.move(MDB_FIRST);
  for (LogIndex before; code == 0; code = cursor.move(MDB_NEXT)) {
    if (cursor.key().size() != sizeof(std::uint64_t) || IntegerKey::parse(cursor.key()) <= before) return MDB_CORRUPTED;
    before = IntegerKey::parse(cursor.key());
    if (knows_pages && !entries.add(cursor.key(), cursor.value())) return MDB_CORRUPTED;
  }
  if (code != MDB_NOTFOUND) return code;
  return entries.finish_page() ? 0 : MDB_CORRUPTED;
}

}  // namespace skein
