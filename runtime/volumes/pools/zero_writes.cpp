#include "runtime/volumes/pools/zero_writes.h"

#include <isa-l/crc.h>
#include <linux/falloc.h>

#include <bit>
#include <cstring>
#include <optional>
#include <utility>

namespace skein::pools {
namespace {

static_assert(std::endian::native == std::endian::little, "numbers are copied from and to the stream");

constexpr std::string_view kStreamHeader{"btrfs-stream\0\1\0\0\0", 17};
constexpr std::size_t kCommandHeadBytes = 10, kCommandKindAt = 4, kCommandCrcAt = 6, kAttributeHeadBytes = 4;
constexpr std::size_t kCommandBytesMax = std::size_t{64} << 10;
constexpr std::uint16_t kWriteCommand = 15, kFallocateCommand = 23;
constexpr std::uint16_t kSizeAttribute = 4, kPathAttribute = 15, kOffsetAttribute = 18, kDataAttribute = 19,
                        kModeAttribute = 25;
constexpr std::size_t kZerosBytesMin = 4096;
constexpr std::uint64_t kHoleBytesMax = std::uint64_t{1} << 30;  // so that the receiver sees progress

template <class Number>
Number number_at(std::string_view bytes, std::size_t at) {
  Number number = 0;
  std::memcpy(&number, bytes.substr(at).data(), sizeof number);
  return number;
}

template <class Number>
std::string bytes_of(Number number) {
  std::string bytes(sizeof number, '\0');
  std::memcpy(bytes.data(), &number, sizeof number);
  return bytes;
}

struct Zeros {
  std::string_view path;
  std::uint64_t offset = 0, length = 0;
};

// nullopt: the command is anything else.
std::optional<Zeros> zeros_written_by(std::string_view command) {
  if (number_at<std::uint16_t>(command, kCommandKindAt) != kWriteCommand) return std::nullopt;
  std::string_view path, offset, data;
  for (command.remove_prefix(kCommandHeadBytes); !command.empty();) {
    if (command.size() < kAttributeHeadBytes) return std::nullopt;
    const auto kind = number_at<std::uint16_t>(command, 0);
    const std::string_view value = command.substr(kAttributeHeadBytes, number_at<std::uint16_t>(command, 2));
    if (kind == kPathAttribute) path = value;
    if (kind == kOffsetAttribute) offset = value;
    if (kind == kDataAttribute) data = value;
    command.remove_prefix(kAttributeHeadBytes + value.size());
  }
  if (path.empty() || offset.size() != sizeof(std::uint64_t) || data.size() < kZerosBytesMin) return std::nullopt;
  if (data.front() != '\0' || data.substr(1) != data.substr(0, data.size() - 1)) return std::nullopt;
  return Zeros{path, number_at<std::uint64_t>(offset, 0), data.size()};
}

std::string stream_attribute(std::uint16_t kind, const std::string& value) {
  return bytes_of(kind) + bytes_of(static_cast<std::uint16_t>(value.size())) + value;
}

std::string fallocate_command(const std::string& path, std::uint32_t mode, std::uint64_t offset, std::uint64_t length) {
  const std::string body = stream_attribute(kPathAttribute, path) + stream_attribute(kModeAttribute, bytes_of(mode)) +
                           stream_attribute(kOffsetAttribute, bytes_of(offset)) +
                           stream_attribute(kSizeAttribute, bytes_of(length));
  std::string command = bytes_of(static_cast<std::uint32_t>(body.size())) + bytes_of(kFallocateCommand) +
                        bytes_of(std::uint32_t{0}) + body;
  const std::uint32_t crc =
      ::crc32_iscsi(reinterpret_cast<unsigned char*>(command.data()), static_cast<int>(command.size()), 0);
  return command.replace(kCommandCrcAt, sizeof crc, bytes_of(crc));
}

}  // namespace

// The first command extends the file as the writes would have: the kernel then sends no size.
void ZeroWrites::punch(std::string& out) {
  if (length_ == 0) return;
  out += fallocate_command(path_, 0, offset_ + length_ - 1, 1);
  out += fallocate_command(path_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset_, std::exchange(length_, 0));
}

void ZeroWrites::take_command(std::string_view command, std::string& out) {
  const std::optional<Zeros> zeros = zeros_written_by(command);
  if (!zeros || zeros->path != path_ || zeros->offset != offset_ + length_ || length_ >= kHoleBytesMax) punch(out);
  if (!zeros) return void(out += command);
  if (length_ == 0) {
    path_ = zeros->path;
    offset_ = zeros->offset;
  }
  length_ += zeros->length;
}

std::string ZeroWrites::pass(std::string_view bytes) {
  unread_ += bytes;
  std::string_view rest = unread_;
  std::string out;
  if (part_ == Part::header && rest.size() >= kStreamHeader.size()) {
    part_ = rest.starts_with(kStreamHeader) ? Part::commands : Part::unknown;
    out = rest.substr(0, kStreamHeader.size());
    rest.remove_prefix(kStreamHeader.size());
  }
  while (part_ == Part::commands && rest.size() >= kCommandHeadBytes) {
    const std::size_t size = kCommandHeadBytes + number_at<std::uint32_t>(rest, 0);
    if (size > kCommandBytesMax) part_ = Part::unknown;
    if (size > kCommandBytesMax || size > rest.size()) break;
    take_command(rest.substr(0, size), out);
    rest.remove_prefix(size);
  }
  if (part_ == Part::unknown) {
    punch(out);
    out += std::exchange(rest, {});
  }
  unread_.erase(0, unread_.size() - rest.size());
  return out;
}

}  // namespace skein::pools
