#include "runtime/images/archive/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>
#include <locale.h>

#include <algorithm>
#include <cstring>
#include <numeric>
#include <utility>

#include "events/base/check.h"
#include "runtime/images/archive/archive_feed.h"

namespace skein::images {
namespace {

// In a UTF-8 locale libarchive composes names (NFC), which makes two files one; in the C locale it cannot convert pax
// names that are not ASCII and then gives their bytes as they are. For this thread, for this scope.
class BytesLocale {
 public:
  BytesLocale() : before_{::uselocale(plain())} {}
  ~BytesLocale() { ::uselocale(before_); }
  BytesLocale(const BytesLocale&) = delete;
  BytesLocale& operator=(const BytesLocale&) = delete;

 private:
  static locale_t plain() {
    static const locale_t kLocale = ::newlocale(LC_CTYPE_MASK, "C", nullptr);
    CHECK(kLocale);
    return kLocale;
  }
  locale_t before_;
};

std::string text_or_empty(const char* text) { return text ? text : ""; }

constexpr std::size_t kHeaderBlock = 512;
constexpr std::size_t kMagicAt = 257;

// The ustar header of a symbolic link. libarchive 3.6 loses a link's target if only a pax record has it, unless it has
// read a link before. Go's archive/tar writes such links for targets without an ASCII character.
std::string leading_link() {
  constexpr std::size_t kChecksumAt = 148, kKindAt = 156;
  std::string header(kHeaderBlock, '\0');
  header.front() = 'l';
  header.replace(kKindAt, 2, "2t");  // the target follows the kind
  header.replace(kMagicAt, 8, std::string{"ustar"} + '\0' + "00");
  header.replace(kChecksumAt, 8, 8, ' ');
  return header.replace(kChecksumAt, 7, fmt::format("{:07o}", std::accumulate(header.begin(), header.end(), 0)));
}

}  // namespace

// Supplies the padding after the last file if the archive lacks it. Go's archive/tar, and so Docker, accepts that.
// Puts leading_link() before an archive that can have pax records.
struct TarReader::Feed : ArchiveFeed {
  bool has_leading_link = false;  // which has not been skipped yet
  std::uint64_t position = 0;
  std::uint64_t content_end = 0;  // of the current entry; 0: not known

  Result<std::size_t> read_first(const ByteSource& plain, char* into, std::size_t size_max) {
    CHECK(size_max >= 2 * kHeaderBlock);
    std::size_t size = 0;
    while (size < kHeaderBlock) {
      const auto more = plain(into + size, size_max - kHeaderBlock - size);
      if (!more) return more;
      if (*more == 0) return size;
      size += *more;
    }
    has_leading_link = std::string_view{into + kMagicAt, 5} == "ustar";
    if (!has_leading_link) return size;
    std::memmove(into + kHeaderBlock, into, size);
    return leading_link().copy(into, kHeaderBlock) + size;
  }

  Result<std::size_t> read(const ByteSource& plain, char* into, std::size_t size_max) {
    auto size = position == 0 ? read_first(plain, into, size_max) : plain(into, size_max);
    if (!size) return size;
    const std::uint64_t padding_end = (content_end + kHeaderBlock - 1) / kHeaderBlock * kHeaderBlock;
    if (*size == 0 && position >= content_end && position < padding_end) {
      *size = std::min<std::uint64_t>(size_max, padding_end - position);
      std::fill_n(into, *size, '\0');
    }
    position += *size;
    return size;
  }
};

TarReader::TarReader(ByteSource plain, UnpackLimit limit)
    : feed_{std::make_unique<Feed>()}, archive_{archive_read_new()}, limit_{limit} {
  feed_->source = [this, plain = std::move(plain)](char* into, std::size_t size_max) {
    return feed_->read(plain, into, size_max);
  };
  CHECK(archive_);
  archive_read_support_format_tar(archive_);
  archive_read_support_format_empty(archive_);
}

TarReader::~TarReader() { archive_read_free(archive_); }

Result<struct archive_entry*> TarReader::next() {
  const BytesLocale names;
  ArchiveFeed* feed = feed_.get();
  if (!opened_ && archive_read_open(archive_, feed, nullptr, &ArchiveFeed::pull, nullptr) != ARCHIVE_OK) {
    return feed->why(archive_);
  }
  opened_ = true;
  struct archive_entry* entry = nullptr;
  if (std::exchange(feed_->has_leading_link, false) && archive_read_next_header(archive_, &entry) != ARCHIVE_OK)
    return feed->why(archive_);
  const int code = archive_read_next_header(archive_, &entry);
  if (code == ARCHIVE_EOF) return static_cast<struct archive_entry*>(nullptr);
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return feed->why(archive_);
  const bool has_holes = archive_entry_sparse_count(entry) > 0;  // then its size is not what it takes
  if (!has_holes && archive_entry_size(entry) > 0) {
    const auto size = static_cast<std::uint64_t>(archive_entry_size(entry));
    announced_ += size;
    feed_->content_end = static_cast<std::uint64_t>(archive_filter_bytes(archive_, 0)) + size;
  } else {
    feed_->content_end = 0;
  }
  if (auto fits = limit_.check(announced_); !fits) return fits.refusal();
  return entry;
}

Result<void> TarReader::data(const Block& block) {
  for (;;) {
    const void* bytes = nullptr;
    std::size_t size = 0;
    la_int64_t offset = 0;
    const int code = archive_read_data_block(archive_, &bytes, &size, &offset);
    if (code == ARCHIVE_EOF) return {};
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return feed_->why(archive_);
    if (auto r = block(static_cast<const char*>(bytes), size, offset); !r) return r;
  }
}

std::string entry_path(struct archive_entry* entry) {
  const BytesLocale names;
  return text_or_empty(archive_entry_pathname(entry));
}

std::string entry_link_target(struct archive_entry* entry) {
  const BytesLocale names;
  const char* hard = archive_entry_hardlink(entry);
  return text_or_empty(hard ? hard : archive_entry_symlink(entry));
}

bool entry_is_hard_link(struct archive_entry* entry) {
  const BytesLocale names;
  return archive_entry_hardlink(entry) != nullptr;
}

}  // namespace skein::images
