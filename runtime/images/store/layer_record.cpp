#include "runtime/images/store/layer_record.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>

#include "runtime/images/digest.h"
#include "runtime/images/store/files.h"
#include "runtime/images/store/layer_tree.h"

namespace skein::images {
namespace {

constexpr std::string_view kMagic = "skein layer 1\n";
constexpr std::size_t kTarBlock = 512;
constexpr std::size_t kRawMax = std::size_t{64} << 10;      // in one segment
constexpr std::uint64_t kMetaMax = std::uint64_t{1} << 20;  // longer metadata is recorded, but not parsed

template <class Number>
std::string bytes_of_number(Number value) {
  std::string out(sizeof value, '\0');
  for (char& byte : out) {
    byte = static_cast<char>(value & 0xff);
    value = static_cast<Number>(value >> 8U);
  }
  return out;
}

// A number in octal digits, or in GNU's binary format for large ones.
std::uint64_t tar_number(std::string_view field) {
  std::uint64_t value = 0;
  if ((static_cast<unsigned char>(field.front()) & 0x80U) != 0) {
    for (const char byte : field.substr(field.size() - 8)) value = value << 8U | static_cast<unsigned char>(byte);
    return value;
  }
  for (const char digit : field)
    if (digit >= '0' && digit <= '7') value = value << 3U | static_cast<unsigned>(digit - '0');
  return value;
}

std::string tar_text(std::string_view field) { return std::string{field.substr(0, field.find('\0'))}; }

// The checksum is the sum of all bytes, with its own field taken as blanks.
bool is_tar_header(std::string_view block) {
  std::uint64_t sum = 0;
  for (std::size_t at = 0; at < block.size(); ++at)
    sum += at >= 148 && at < 156 ? ' ' : static_cast<unsigned char>(block[at]);
  return sum == tar_number(block.substr(148, 8));
}

std::string name_in_header(std::string_view block) {
  const std::string name = tar_text(block.substr(0, 100));
  const bool has_prefix = block.substr(257, 6) == std::string_view{"ustar\0", 6};
  const std::string prefix = has_prefix ? tar_text(block.substr(345, 155)) : "";
  return prefix.empty() ? name : prefix + "/" + name;
}

std::string clean_path(const std::string& typed) {
  const auto path = layer_path(typed);
  return path ? path->text() : std::string{};
}

// Parses pax records: "LENGTH key=value\n", one after the other.
template <class Told>
void read_pax(std::string_view text, const Told& told) {
  while (!text.empty()) {
    std::size_t length = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
    const auto blank = static_cast<std::size_t>(end - text.data());
    if (error != std::errc{} || length > text.size() || length < blank + 2) return;
    const std::string_view record = text.substr(blank + 1, length - blank - 2);
    const std::size_t equals = record.find('=');
    if (equals != std::string_view::npos) told(record.substr(0, equals), record.substr(equals + 1));
    text.remove_prefix(length);
  }
}

}  // namespace

LayerRecorder::LayerRecorder(std::string path, Contents contents)
    : path_{std::move(path)}, contents_{contents}, file_{::gzopen(path_.c_str(), "wbe1")} {
  write(kMagic);
}

LayerRecorder::~LayerRecorder() {
  if (file_ != nullptr) ::gzclose(file_);
}

void LayerRecorder::write(std::string_view bytes) {
  if (bytes.empty() || failed_) return;
  const auto size = static_cast<unsigned>(bytes.size());
  failed_ = file_ == nullptr || ::gzwrite(file_, bytes.data(), size) != static_cast<int>(size);
}

void LayerRecorder::flush() {
  if (buffer_.empty()) return;
  write("R" + bytes_of_number(static_cast<std::uint32_t>(buffer_.size())));
  write(buffer_);
  buffer_.clear();
}

void LayerRecorder::put_raw(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kRawMax - buffer_.size());
    buffer_ += part;
    bytes.remove_prefix(part.size());
    if (buffer_.size() == kRawMax) flush();
  }
}

void LayerRecorder::put_file(const std::string& path, std::uint64_t size) {
  flush();
  write("F" + bytes_of_number(size) + bytes_of_number(static_cast<std::uint32_t>(path.size())) + path);
}

void LayerRecorder::take(std::string_view bytes) {
  total_ += bytes.size();
  while (!bytes.empty()) {
    std::size_t taken = 0;
    if (in_layer_ > 0) {
      taken = std::min<std::uint64_t>(in_layer_, bytes.size());
      in_layer_ -= taken;
    } else if (raw_ > 0) {
      taken = std::min<std::uint64_t>(raw_, bytes.size());
      put_raw(bytes.substr(0, taken));
      if (meta_kind_ != 0) meta_ += bytes.substr(0, taken);
      raw_ -= taken;
      if (raw_ == 0 && meta_kind_ != 0) end_meta();
    } else {
      taken = std::min(kTarBlock - header_.size(), bytes.size());
      header_ += bytes.substr(0, taken);
      if (header_.size() == kTarBlock) take_header();
    }
    bytes.remove_prefix(taken);
  }
}

// A block that is not a header is padding at the end, or data that its entry has not declared.
void LayerRecorder::take_header() {
  const std::string block = std::exchange(header_, {});
  put_raw(block);
  const char kind = block[156];
  if (!is_tar_header(block)) return;
  const std::uint64_t size = tar_number(std::string_view{block}.substr(124, 12));
  if (next_path_.empty() && kind != 'x' && kind != 'L' && kind != 'K' && kind != 'g')
    next_path_ = name_in_header(block);
  take_entry(kind, size);
}

void LayerRecorder::take_entry(char kind, std::uint64_t size) {
  const bool speaks_of_next = kind == 'x' || kind == 'L';
  if (speaks_of_next || kind == 'K' || kind == 'g') {
    raw_ = (size + kTarBlock - 1) / kTarBlock * kTarBlock;
    meta_kind_ = speaks_of_next && size > 0 && size <= kMetaMax ? kind : '\0';
    meta_size_ = size;
    return;
  }
  const bool is_link = kind == '1' || kind == '2';  // its size field refers to the target
  if (has_next_size_) size = next_size_;
  if (is_link) size = 0;
  const std::uint64_t padding = (kTarBlock - size % kTarBlock) % kTarBlock;
  const bool is_file = (kind == '0' || kind == '\0' || kind == '7') && !next_is_sparse_;
  const std::string path = clean_path(std::exchange(next_path_, {}));
  has_next_size_ = next_is_sparse_ = false;
  const bool is_new = path.empty() || paths_.insert(path).second || kind == '5';
  if (contents_ == Contents::in_layer && !is_new) complete_ = false;
  if (contents_ == Contents::in_layer && is_file && size > 0 && !path.empty() && is_new) {
    put_file(path, size);
    in_layer_ = size;
    raw_ = padding;
  } else {
    raw_ = size + padding;
  }
}

void LayerRecorder::end_meta() {
  const std::string text = std::exchange(meta_, {}).substr(0, meta_size_);
  if (std::exchange(meta_kind_, '\0') == 'L') {
    next_path_ = text.substr(0, text.find('\0'));
    return;
  }
  read_pax(text, [&](std::string_view key, std::string_view value) {
    if (key == "path") next_path_ = value;
    if (key.starts_with("GNU.sparse.")) next_is_sparse_ = true;
    if (key != "size") return;
    std::from_chars(value.data(), value.data() + value.size(), next_size_);
    has_next_size_ = true;
  });
}

Result<std::uint64_t> LayerRecorder::finish() {
  put_raw(std::exchange(header_, {}));
  flush();
  const bool closed = file_ != nullptr && ::gzclose(std::exchange(file_, nullptr)) == Z_OK;
  if (failed_ || !closed) return disk_fault("write " + path_, errno);
  return total_;
}

namespace {

// Reads a record and the files to which it refers.
class Rebuilding {
 public:
  Rebuilding(gzFile record, std::string path, LayerTree layer, std::string diff_id)
      : record_{record}, path_{std::move(path)}, layer_{std::move(layer)}, diff_id_{std::move(diff_id)} {}
  ~Rebuilding() { ::gzclose(record_); }
  Rebuilding(const Rebuilding&) = delete;
  Rebuilding& operator=(const Rebuilding&) = delete;

  Result<std::size_t> read(char* into, std::size_t size_max) {
    while (left_ == 0 && !ended_)
      if (auto next = next_segment(); !next) return next.refusal();
    if (ended_) return at_end();
    const std::size_t wanted = std::min<std::uint64_t>(left_, size_max);
    const ssize_t n =
        file_ ? ::read(file_.get(), into, wanted) : ::gzread(record_, into, static_cast<unsigned>(wanted));
    if (n <= 0) return damaged();
    left_ -= static_cast<std::uint64_t>(n);
    hash_.update({into, static_cast<std::size_t>(n)});
    return static_cast<std::size_t>(n);
  }

 private:
  Refusal damaged() const {
    return {Errc::fault, "layer " + diff_id_ + " is damaged: " + path_ + " or the files that it lists have changed"};
  }
  Result<std::size_t> at_end() {
    if (!verified_ && hash_.digest() != diff_id_) return damaged();
    verified_ = true;
    return std::size_t{0};
  }
  template <class Number>
  bool read_number(Number& value) {
    std::array<unsigned char, sizeof value> bytes{};
    if (::gzread(record_, bytes.data(), sizeof value) != static_cast<int>(sizeof value)) return false;
    value = 0;
    for (std::size_t at = bytes.size(); at-- > 0;) value = static_cast<Number>(value << 8U | bytes[at]);
    return true;
  }
  Result<void> next_segment() {
    file_.reset();
    char kind = 0;
    if (::gzread(record_, &kind, 1) != 1) {
      ended_ = true;
      return {};
    }
    std::uint32_t length = 0;
    if (kind == 'R') {
      if (!read_number(length)) return damaged();
      left_ = length;
      return {};
    }
    if (kind != 'F' || !read_number(left_) || !read_number(length)) return damaged();
    std::string name(length, '\0');
    if (::gzread(record_, name.data(), length) != static_cast<int>(length)) return damaged();
    auto opened = layer_.open(name, O_RDONLY | O_NONBLOCK);
    if (!opened) return damaged();
    file_ = *std::move(opened);
    return {};
  }

  gzFile record_;
  const std::string path_;
  const LayerTree layer_;
  const std::string diff_id_;
  Sha256 hash_;
  UniqueFd file_;           // the file of the current segment; empty: its bytes are in the record
  std::uint64_t left_ = 0;  // of the segment
  bool ended_ = false, verified_ = false;
};

}  // namespace

Result<ByteSource> recorded_archive(const std::string& record, const std::string& directory,
                                    const std::string& diff_id) {
  auto layer = LayerTree::over(directory);
  if (!layer) return layer.refusal();
  const gzFile file = ::gzopen(record.c_str(), "rbe");
  if (file == nullptr) return disk_fault("open " + record, errno);
  const auto reader = std::make_shared<Rebuilding>(file, record, *std::move(layer), diff_id);
  std::string magic(kMagic.size(), '\0');
  if (::gzread(file, magic.data(), static_cast<unsigned>(magic.size())) != static_cast<int>(magic.size()) ||
      magic != kMagic)
    return Refusal{Errc::fault, record + " is damaged"};
  return ByteSource{[reader](char* into, std::size_t size_max) { return reader->read(into, size_max); }};
}

}  // namespace skein::images
