#include "runtime/images/archive/gzip.h"

#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <array>

namespace skein::images {
namespace {

constexpr std::uint32_t kGzipLevel = 2;  // docs/dev/design/images.md has the sizes and times of all levels
constexpr std::size_t kGzipBlock = std::size_t{128} << 10;
constexpr std::string_view kGzipMagic = "\x1f\x8b\x08";

std::uint8_t* bytes_of(const char* text) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text)); }

}  // namespace

// ---- compression ---------------------------------------------------------------------------------------------------

struct GzipWriter::State {
  isal_zstream stream;
  // A small buffer makes short blocks. Only those are stored as they are if compression gains nothing, which
  // then makes decompression many times faster.
  std::array<std::uint8_t, ISAL_DEF_LVL2_SMALL> level_buffer;
  std::array<char, kGzipBlock> out;
};

GzipWriter::GzipWriter(Sink sink) : sink_{std::move(sink)}, state_{std::make_unique<State>()} {
  isal_zstream& stream = state_->stream;
  isal_deflate_init(&stream);
  stream.gzip_flag = IGZIP_GZIP;
  stream.level = kGzipLevel;
  stream.level_buf = state_->level_buffer.data();
  stream.level_buf_size = static_cast<std::uint32_t>(state_->level_buffer.size());
}

GzipWriter::~GzipWriter() = default;

// Whole blocks, because the result depends on how the bytes are cut.
Result<void> GzipWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kGzipBlock - block_.size());
    block_ += part;
    bytes.remove_prefix(part.size());
    if (block_.size() < kGzipBlock) return {};
    if (auto r = deflate(block_, false); !r) return r;
    block_.clear();
  }
  return {};
}

Result<void> GzipWriter::finish() { return deflate(block_, true); }

Result<void> GzipWriter::deflate(std::string_view bytes, bool last) {
  isal_zstream& stream = state_->stream;
  stream.next_in = bytes_of(bytes.data());
  stream.avail_in = static_cast<std::uint32_t>(bytes.size());
  stream.end_of_stream = last ? 1 : 0;
  do {
    stream.next_out = bytes_of(state_->out.data());
    stream.avail_out = static_cast<std::uint32_t>(state_->out.size());
    CHECK(isal_deflate(&stream) == COMP_OK);
    if (auto r = sink_({state_->out.data(), state_->out.size() - stream.avail_out}); !r) return r;
  } while (stream.avail_out == 0);
  return {};
}

// ---- decompression -------------------------------------------------------------------------------------------------

namespace {

class Gunzip {
 public:
  explicit Gunzip(ByteSource source) : source_{std::move(source)} { isal_inflate_init(&state_); }

  Result<std::size_t> read(char* into, std::size_t size_max) {
    if (kind_ == Kind::unknown)
      if (auto r = begin(); !r) return r.refusal();
    if (kind_ == Kind::gzip) return inflate(into, size_max);
    return ended_ || state_.avail_in > 0 ? rest(into, size_max) : source_(into, size_max);
  }

 private:
  enum class Kind : unsigned char { unknown, gzip, other };

  // Looks at the first bytes.
  Result<void> begin() {
    if (auto r = have(kGzipMagic.size()); !r) return r;
    kind_ = is_member() ? Kind::gzip : Kind::other;
    state_.crc_flag = ISAL_GZIP;
    return {};
  }
  bool is_member() const {
    return std::string_view{reinterpret_cast<const char*>(state_.next_in), state_.avail_in}.starts_with(kGzipMagic);
  }
  // Reads until so many bytes are there, or all that the source has.
  Result<void> have(std::size_t wanted) {
    std::copy_n(state_.next_in, state_.avail_in, bytes_of(in_.data()));
    state_.next_in = bytes_of(in_.data());
    while (state_.avail_in < wanted && !ended_) {
      const auto count = source_(in_.data() + state_.avail_in, in_.size() - state_.avail_in);
      if (!count) return count.refusal();
      ended_ = *count == 0;
      state_.avail_in += static_cast<std::uint32_t>(*count);
    }
    return {};
  }
  Result<std::size_t> rest(char* into, std::size_t size_max) {
    const std::size_t count = std::min<std::size_t>(size_max, state_.avail_in);
    std::copy_n(state_.next_in, count, bytes_of(into));
    state_.next_in += count;
    state_.avail_in -= static_cast<std::uint32_t>(count);
    return count;
  }
  Result<std::size_t> inflate(char* into, std::size_t size_max) {
    state_.next_out = bytes_of(into);
    state_.avail_out = static_cast<std::uint32_t>(std::min<std::size_t>(size_max, UINT32_MAX));
    const std::uint32_t room = state_.avail_out;
    while (state_.avail_out == room) {
      if (state_.block_state == ISAL_BLOCK_FINISH) {
        const auto more = next_member();
        if (!more) return more.refusal();
        if (!*more) return std::size_t{0};
      }
      if (isal_inflate(&state_) < 0) return invalid("invalid archive: gzip decompression failed");
      if (state_.avail_out < room || state_.block_state == ISAL_BLOCK_FINISH) continue;
      if (ended_ && state_.avail_in == 0) return invalid("invalid archive: truncated gzip input");
      if (auto r = have(1); !r) return r.refusal();
    }
    return room - state_.avail_out;
  }
  // What follows the last member and is none itself does not count, as with gzip(1).
  Result<bool> next_member() {
    if (auto r = have(kGzipMagic.size()); !r) return r.refusal();
    if (!is_member()) return false;
    isal_inflate_reset(&state_);
    state_.crc_flag = ISAL_GZIP;
    return true;
  }

  const ByteSource source_;
  inflate_state state_;
  std::array<char, kGzipBlock> in_;
  Kind kind_ = Kind::unknown;
  bool ended_ = false;
};

}  // namespace

ByteSource gunzipped(ByteSource source) {
  const auto reader = std::make_shared<Gunzip>(std::move(source));
  return [reader](char* into, std::size_t size_max) { return reader->read(into, size_max); };
}

}  // namespace skein::images
