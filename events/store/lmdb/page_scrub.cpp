#include "events/store/lmdb/page_scrub.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/text.h"

namespace skein {
namespace {

static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9 && sizeof(std::size_t) == 8, "the layout of pages");

// MDB_page and MDB_node of mdb.c. The header is followed by the offsets of the nodes, which end at `lower`; the nodes
// begin at `upper`.
struct LmdbPageHead {
  std::uint64_t number;
  std::uint16_t pad, flags, lower, upper;
  std::uint64_t overflow_pages() const { return lower | std::uint64_t{upper} << 16; }
};
struct LmdbNodeHead {
  std::uint16_t size_low, size_high, flags, key_bytes;
  std::uint64_t value_bytes() const { return size_low | std::uint64_t{size_high} << 16; }
};
constexpr std::uint16_t kBranchPage = 1, kLeafPage = 2, kOverflowPage = 4, kPageKinds = 0x6F;
constexpr std::uint16_t kNodeInOverflow = 1;
constexpr std::uint64_t kMetaPages = 2;
constexpr MDB_dbi kFreeListDatabase = 0, kMainDatabase = 1;
constexpr std::size_t kFreePagesAtOnce = 4096;  // writers wait meanwhile
constexpr std::uint64_t kZeroBytesAtOnce = std::uint64_t{1} << 20;

template <class Part>
Part part_at(std::string_view bytes, std::size_t offset) {
  Part part{};
  if (offset + sizeof part <= bytes.size()) std::memcpy(&part, bytes.data() + offset, sizeof part);
  return part;
}

// mdb_reader_list() gives a line for each reader, which ends with its transaction, or with "-".
int note_lmdb_reader(const char* text, void* oldest) {
  const std::string_view line{text};
  std::uint64_t& least = *static_cast<std::uint64_t*>(oldest);
  least = std::min(least, leading_number(line.substr(line.rfind(' ') + 1), least));
  return 0;
}

class PageScrub {
 public:
  PageScrub(LmdbEnv& env, DiskFile& data) : env_{env}, data_{data} {}

  // Pages that are written after the first step hold current data only (LmdbEnv::scrub).
  Result<void> run() {
    if (auto done = scrub_used_pages(); !done) return done;
    if (auto done = commit_nothing(); !done) return done;
    for (std::uint64_t from = kMetaPages; from != 0;) {
      const Result<std::uint64_t> rest = scrub_free_pages(from);
      if (!rest) return rest.refusal();
      from = *rest;
    }
    return data_.sync();
  }

 private:
  // REQUIRES: a write transaction is open.
  std::uint64_t end_page(const LmdbTxn& txn) {
    MDB_envinfo info{};
    MDB_stat stat{};
    CHECK(mdb_env_info(mdb_txn_env(txn.raw()), &info) == 0 && mdb_env_stat(mdb_txn_env(txn.raw()), &stat) == 0);
    page_bytes_ = stat.ms_psize;
    return info.me_last_pgno + 1;
  }

  // The pages that transactions before `before` have freed, rising. Each entry is a count, then page numbers.
  Result<std::vector<std::uint64_t>> free_pages(const LmdbTxn& reading, std::uint64_t before) const {
    LmdbCursor cursor;
    if (const int code = cursor.open(reading, kFreeListDatabase); code != 0) return env_.refusal(code);
    std::vector<std::uint64_t> pages;
    int code = cursor.move(MDB_FIRST);
    for (; code == 0 && part_at<std::uint64_t>(cursor.key(), 0) < before; code = cursor.move(MDB_NEXT)) {
      const auto count = part_at<std::uint64_t>(cursor.value(), 0);
      if (count >= cursor.value().size() / sizeof count) return env_.refusal(MDB_CORRUPTED);
      for (std::uint64_t i = 1; i <= count; ++i) pages.push_back(part_at<std::uint64_t>(cursor.value(), i * sizeof i));
    }
    if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
    std::ranges::sort(pages);
    return pages;
  }

  // The read transaction keeps its pages from being reused.
  Result<void> scrub_used_pages() {
    LmdbTxn reading;
    std::uint64_t end = 0;
    {
      LmdbTxn writing;
      if (auto begun = env_.begin_write(writing); !begun) return begun;
      if (auto begun = env_.begin_read(reading); !begun) return begun;
      end = end_page(writing);
    }
    scrubbed_at_ = mdb_txn_id(reading.raw());
    const auto free = free_pages(reading, std::numeric_limits<std::uint64_t>::max());
    if (!free) return free.refusal();
    for (std::uint64_t number = kMetaPages; number < end;) {
      const Result<std::uint64_t> pages = std::ranges::binary_search(*free, number) ? 1 : scrub_used_page(number);
      if (!pages) return pages.refusal();
      number += *pages;
    }
    return {};
  }

  // Returns the number of pages that begin here.
  Result<std::uint64_t> scrub_used_page(std::uint64_t number) {
    std::string page(page_bytes_, '\0');
    if (auto read = data_.read_at(number * page_bytes_, page); !read) return read.refusal();
    const auto head = part_at<LmdbPageHead>(page, 0);
    const int kind = head.flags & kPageKinds;
    if (head.number == number && kind == kOverflowPage && head.overflow_pages() > 0) return head.overflow_pages();
    const bool in_order = sizeof head <= head.lower && head.lower <= head.upper && head.upper <= page_bytes_;
    if (head.number != number || (kind != kBranchPage && kind != kLeafPage) || !in_order)
      return env_.refusal(MDB_CORRUPTED);
    for (std::size_t at = sizeof head; at < head.lower; at += sizeof(std::uint16_t)) {
      const std::size_t offset = part_at<std::uint16_t>(page, at);
      if (offset < head.upper) return env_.refusal(MDB_CORRUPTED);
      const auto node = part_at<LmdbNodeHead>(page, offset);
      if (kind != kLeafPage || (node.flags & kNodeInOverflow) == 0) continue;
      const auto first = part_at<std::uint64_t>(page, offset + sizeof node + node.key_bytes);
      if (auto done = scrub_after_value(first, node.value_bytes()); !done) return done.refusal();
    }
    if (auto done = zero(number * page_bytes_ + head.lower, number * page_bytes_ + head.upper); !done)
      return done.refusal();
    return 1;
  }

  Result<LmdbPageHead> head_of(std::uint64_t number) const {
    std::string bytes(sizeof(LmdbPageHead), '\0');
    if (auto read = data_.read_at(number * page_bytes_, bytes); !read) return read.refusal();
    return part_at<LmdbPageHead>(bytes, 0);
  }

  // A value that has replaced a longer one may have spare pages. If one of them has a header, the count is damaged.
  Result<void> scrub_after_value(std::uint64_t first_page, std::uint64_t value_bytes) {
    const Result<LmdbPageHead> first = head_of(first_page);
    if (!first) return first.refusal();
    const LmdbPageHead& head = *first;
    const std::uint64_t used = sizeof head + value_bytes, room = head.overflow_pages() * page_bytes_;
    if (head.number != first_page || (head.flags & kPageKinds) != kOverflowPage || used > room)
      return env_.refusal(MDB_CORRUPTED);
    for (std::uint64_t spare = (used + page_bytes_ - 1) / page_bytes_; spare < head.overflow_pages(); ++spare)
      if (const auto other = head_of(first_page + spare); !other || other->number == first_page + spare)
        return env_.refusal(MDB_CORRUPTED);
    return zero(first_page * page_bytes_ + used, first_page * page_bytes_ + room);
  }

  // LMDB keeps the pages of the commit before the last one.
  Result<void> commit_nothing() {
    LmdbTxn txn;
    if (auto begun = env_.begin_write(txn); !begun) return begun;
    int code = txn.put(kMainDatabase, "scrub", "");
    if (code == 0) code = txn.del(kMainDatabase, "scrub");
    return code == 0 ? env_.commit(txn) : env_.refusal(code);
  }

  // Those that LMDB itself could overwrite, from `from` on. Returns where to go on, or 0.
  Result<std::uint64_t> scrub_free_pages(std::uint64_t from) {
    LmdbTxn writing, reading;
    if (auto begun = env_.begin_write(writing); !begun) return begun.refusal();
    if (auto begun = env_.begin_read(reading); !begun) return begun.refusal();
    env_.forget_ended_readers();
    std::uint64_t oldest = mdb_txn_id(reading.raw());
    mdb_reader_list(mdb_txn_env(reading.raw()), note_lmdb_reader, &oldest);
    if (oldest <= scrubbed_at_) return env_.is_being_read();
    const auto free = free_pages(reading, oldest);
    if (!free) return free.refusal();
    Result<std::uint64_t> size = data_.size();
    if (!size) return size.refusal();
    std::size_t count = 0;
    for (auto page = std::ranges::lower_bound(*free, from); page != free->end(); ++page) {
      if (count++ == kFreePagesAtOnce) return *page;
      if (auto done = zero(*page * page_bytes_, std::min(*size, (*page + 1) * page_bytes_)); !done)
        return done.refusal();
    }
    if (auto done = zero(end_page(writing) * page_bytes_, *size); !done) return done.refusal();
    return 0;
  }

  Result<void> zero(std::uint64_t begin, std::uint64_t end) {
    for (; begin < end; begin += buffer_.size()) {
      buffer_.resize(std::min(end - begin, kZeroBytesAtOnce));
      if (auto read = data_.read_at(begin, buffer_); !read) return read;
      if (buffer_.find_first_not_of('\0') == std::string::npos) continue;
      std::ranges::fill(buffer_, '\0');
      if (auto written = data_.write_at(begin, buffer_); !written) return written;
    }
    return {};
  }

  LmdbEnv& env_;
  DiskFile& data_;
  std::uint64_t page_bytes_ = 0;
  std::uint64_t scrubbed_at_ = 0;  // the transaction whose used pages were scrubbed
  std::string buffer_;
};

}  // namespace

Result<void> scrub_pages(LmdbEnv& env, DiskFile& data) { return PageScrub{env, data}.run(); }

}  // namespace skein
