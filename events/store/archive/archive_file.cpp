#include "events/store/archive/archive_file.h"

#include <zstd.h>

#include <algorithm>
#include <bit>
#include <climits>
#include <memory>
#include <utility>

#include "events/store/lmdb/compression.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::string_view kArchiveFormat = "skein archive 1\n";
constexpr std::string_view kAnyArchiveFormat = "skein archive ";
constexpr std::size_t kArchiveFrameBytes = std::size_t{4} << 20;
constexpr std::size_t kArchivedRecordBytesMax = std::size_t{256} << 20;
constexpr std::size_t kArchivedIdBytesMax = 64;

Refusal damaged_archive(const std::string& what) { return {Errc::fault, "it is damaged: " + what}; }

// Takes bytes from the front of a file. After the first that are missing, it returns zeros.
class ArchiveInput {
 public:
  explicit ArchiveInput(std::string_view bytes) : all_{bytes} {}

  std::string_view take(std::size_t size) {
    cut_off_ = cut_off_ || size > all_.size() - at_;
    return cut_off_ ? std::string_view{} : all_.substr(std::exchange(at_, at_ + size), size);
  }
  std::uint32_t u32() {
    const std::string_view bytes = take(sizeof(std::uint32_t));
    return cut_off_ ? 0 : decode_u32(bytes);
  }
  std::uint64_t u64() {
    const std::string_view bytes = take(sizeof(std::uint64_t));
    return cut_off_ ? 0 : decode_u64(bytes);
  }
  // A checksum covers all bytes from the start of the checksum before it.
  Result<void> take_checksum() {
    const Digest expected = sha256(all_.substr(checked_from_, at_ - checked_from_));
    checked_from_ = at_;
    const bool same = take(kDigestBytes) == view(expected);
    if (cut_off_) return damaged_archive("its end is missing");
    if (!same) return damaged_archive("the checksum at byte " + std::to_string(checked_from_) + " does not match");
    return {};
  }
  bool at_end() const { return at_ == all_.size(); }

 private:
  const std::string_view all_;
  std::size_t at_ = 0, checked_from_ = 0;
  bool cut_off_ = false;
};

Result<LogArchiveHeader> take_archive_header(ArchiveInput& input) {
  const std::string_view format = input.take(kArchiveFormat.size());
  if (!format.starts_with(kAnyArchiveFormat)) return Refusal{Errc::fault, "it is not a file of an archive"};
  if (format != kArchiveFormat)
    return Refusal{Errc::unimplemented, "it has a format that this version of skein does not support"};
  LogArchiveHeader header;
  header.before = decode_position(input.take(kPositionBytes)).value_or(LogPosition{});
  header.last = decode_position(input.take(kPositionBytes)).value_or(LogPosition{});
  header.state_bytes = input.u64();
  header.cluster_id = input.take(std::min<std::size_t>(input.u32(), kArchivedIdBytesMax));
  Digests subtrees(static_cast<std::size_t>(std::popcount(header.before.index.value())));
  for (Digest& root : subtrees) root = digest_of(input.take(kDigestBytes)).value_or(Digest{});
  if (Result<void> intact = input.take_checksum(); !intact) return intact.refusal();
  header.tree = RootHasher{header.before.index.value(), std::move(subtrees)};
  const std::uint64_t before = header.before.index.value(), last = header.last.index.value();
  if (last <= before || last - before > kLogArchiveRecordsMax || last > INT64_MAX || header.state_bytes > INT_MAX ||
      (before == 0 && header.before != log_start()))
    return damaged_archive("its header is invalid");
  return header;
}

// The content of the frames, as one sequence of bytes. Memory grows only with what the frames really hold.
class ArchiveFrames {
 public:
  explicit ArchiveFrames(ArchiveInput& input) : input_{input} {}

  Result<void> take(std::size_t size, std::string& out) {
    out.clear();
    while (out.size() < size) {
      if (at_ == frame_.size())
        if (Result<void> opened = open_next(); !opened) return opened;
      const std::size_t count = std::min(size - out.size(), frame_.size() - at_);
      out.append(frame_, std::exchange(at_, at_ + count), count);
    }
    return {};
  }
  bool at_end() const { return at_ == frame_.size() && input_.at_end(); }

 private:
  Result<void> open_next() {
    const std::string_view packed = input_.take(input_.u32());
    if (Result<void> intact = input_.take_checksum(); !intact) return intact;
    at_ = 0;
    if (ZSTD_getFrameContentSize(packed.data(), packed.size()) > kArchiveFrameBytes || !decompress(packed, frame_) ||
        frame_.empty())
      return damaged_archive("a frame cannot be decompressed");
    return {};
  }

  ArchiveInput& input_;
  std::string frame_;
  std::size_t at_ = 0;
};

Result<void> take_archived_bytes(ArchiveFrames& frames, std::string& bytes) {
  if (Result<void> taken = frames.take(sizeof(std::uint32_t), bytes); !taken) return taken;
  const std::uint32_t size = decode_u32(bytes);
  if (size > kArchivedRecordBytesMax) return damaged_archive("a record is larger than 256 MiB");
  return frames.take(size, bytes);
}

Result<void> take_archived_records(ArchiveFrames& frames, LogIndex from, std::uint64_t count,
                                   LogArchiveContent& content) {
  const LogArchiveHeader& header = content.header;
  std::string bytes, digest = header.before.digest;
  for (LogIndex index = next(header.before.index); index <= header.last.index; index = next(index)) {
    if (Result<void> taken = take_archived_bytes(frames, bytes); !taken) return taken;
    digest = view(sha256(digest, bytes));
    content.leaves.push_back(leaf_hash(digest));
    const bool wanted = index >= from && content.records.size() < count;
    if (!wanted && index != header.last.index) continue;
    const auto record = std::make_shared<Record>();
    if (!record->ParseFromString(bytes) || record->index() != index.value())
      return damaged_archive("record " + std::to_string(index.value()) + " cannot be read");
    record->set_digest(digest);
    if (index == header.last.index && position_of(*record) != header.last)
      return damaged_archive("the hash chain is broken");
    if (wanted) content.records.push_back(record);
  }
  return {};
}

}  // namespace

LogArchiveEncoder::LogArchiveEncoder(const LogArchiveHeader& header, std::string_view state) : file_{kArchiveFormat} {
  CHECK(header.tree.size() == header.before.index.value());
  file_ += encode_position(header.before) + encode_position(header.last) + encode_u64(state.size());
  file_ += encode_u32(static_cast<std::uint32_t>(header.cluster_id.size())) + header.cluster_id;
  for (const Digest& root : header.tree.subtrees()) file_ += view(root);
  file_ += view(sha256(file_));
  put(state);
}

void LogArchiveEncoder::add(const Record& record) {
  const std::string bytes = hashed_bytes(record);
  put(encode_u32(static_cast<std::uint32_t>(bytes.size())));
  put(bytes);
}

void LogArchiveEncoder::put(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kArchiveFrameBytes - frame_.size());
    frame_ += part;
    bytes.remove_prefix(part.size());
    if (frame_.size() == kArchiveFrameBytes) end_frame();
  }
}

void LogArchiveEncoder::end_frame() {
  if (frame_.empty()) return;
  const std::size_t checked_from = file_.size() - kDigestBytes;
  std::string packed;
  append_compressed(frame_, packed);
  frame_.clear();
  file_ += encode_u32(static_cast<std::uint32_t>(packed.size()));
  file_ += packed;
  file_ += view(sha256(std::string_view{file_}.substr(checked_from)));
}

std::string LogArchiveEncoder::finish() && {
  end_frame();
  return std::move(file_);
}

Result<LogArchiveHeader> decode_log_archive_header(std::string_view bytes) {
  ArchiveInput input{bytes};
  return take_archive_header(input);
}

Result<LogArchiveContent> decode_log_archive(std::string_view bytes, LogIndex from, std::uint64_t count) {
  ArchiveInput input{bytes};
  Result<LogArchiveHeader> header = take_archive_header(input);
  if (!header) return header.refusal();
  LogArchiveContent content{*std::move(header), {}, {}, {}};
  ArchiveFrames frames{input};
  if (Result<void> taken = frames.take(content.header.state_bytes, content.state); !taken) return taken.refusal();
  if (Result<void> taken = take_archived_records(frames, from, count, content); !taken) return taken.refusal();
  if (!frames.at_end()) return damaged_archive("bytes follow its last record");
  return content;
}

}  // namespace skein
