#include "events/store/position_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::string_view kPositionMagic = "skein position 1\n";
constexpr std::size_t kBlockBytes = 512;  // a disk writes a block of this size completely or not at all
constexpr std::size_t kPositionNameBytesMax = 128;
constexpr std::size_t kEncodedPositionBytes = 56;

std::string encode(const KnownPosition& known) {
  const std::string owner = known.owner.substr(0, kPositionNameBytesMax);
  std::string body = encode_u32(static_cast<std::uint32_t>(owner.size())) + owner + encode_position(known.last);
  body +=
      encode_hard_state({known.hard_state.term, known.hard_state.voted_for.substr(0, kPositionNameBytesMax), {}, {}});
  std::string block = std::string{kPositionMagic} + encode_u32(static_cast<std::uint32_t>(body.size())) + body;
  block += view(sha256(block));
  CHECK(block.size() <= kBlockBytes);
  block.resize(kBlockBytes, '\0');
  return block;
}

// Returns the bytes between magic and digest; nullopt: the digest is wrong.
std::optional<std::string_view> body_of(std::string_view block) {
  if (!block.starts_with(kPositionMagic) || block.size() < kPositionMagic.size() + 4) return std::nullopt;
  const std::size_t size = decode_u32(block.substr(kPositionMagic.size()));
  const std::size_t end = kPositionMagic.size() + 4 + size;
  if (size > kBlockBytes || end + kDigestBytes > block.size()) return std::nullopt;
  if (view(sha256(block.substr(0, end))) != block.substr(end, kDigestBytes)) return std::nullopt;
  return block.substr(kPositionMagic.size() + 4, size);
}

std::optional<KnownPosition> decode(std::string_view body) {
  if (body.size() < 4) return std::nullopt;
  const std::size_t owner = decode_u32(body);
  if (body.size() < 4 + owner + kEncodedPositionBytes) return std::nullopt;
  const auto last = decode_position(body.substr(4 + owner, kEncodedPositionBytes));
  const auto state = decode_hard_state(body.substr(4 + owner + kEncodedPositionBytes));
  if (!last || !state) return std::nullopt;
  return KnownPosition{std::string{body.substr(4, owner)}, *last, *state};
}

}  // namespace

std::optional<KnownPosition> PositionFile::read(const std::string& path) {
  const auto file = DiskFile::open(path, O_RDONLY | O_NOFOLLOW);
  std::string block(kBlockBytes, '\0');
  if (!file || !file->read_at(0, block)) return std::nullopt;
  return parse(block);
}

std::optional<KnownPosition> PositionFile::parse(std::string_view block) {
  const auto body = body_of(block);
  return body ? decode(*body) : std::nullopt;
}

// An existing file is overwritten in place, which works on a full disk, too.
Result<PositionFile> PositionFile::open(const std::string& path, const KnownPosition& now) {
  auto file = DiskFile::open(path, O_RDWR | O_NOFOLLOW);
  if (!file) {
    if (auto made = replace_file(path, encode(now)); !made) return made.refusal();
    file = DiskFile::open(path, O_RDWR | O_NOFOLLOW);
  }
  if (!file) return file.refusal();
  PositionFile position{std::move(*file), now.owner};
  if (auto written = position.put(now); !written) return written.refusal();
  return position;
}

// A file that cannot be written is removed, because it would still name records that are about to be removed.
Result<void> PositionFile::put(const KnownPosition& known) {
  if (file_.write_at(0, encode(known)) && file_.sync()) return {};
  return remove(file_.path());
}

void PositionFile::note(const LogPosition& last, const HardState& state) {
  (void)file_.write_at(0, encode({owner_, last, state}));
}

Result<void> PositionFile::clear(const HardState& state) { return put({owner_, log_start(), state}); }

Result<void> PositionFile::remove(const std::string& path) {
  if (::unlink(path.c_str()) == 0) return flush_folder_of(path);
  if (errno == ENOENT) return {};
  return Refusal{Errc::fault, "cannot remove " + path + ": " + std::generic_category().message(errno)};
}

}  // namespace skein
