#include "runtime/containers/logs/log_spool.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>
#include <system_error>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_format.h"
#include "runtime/containers/logs/log_message.h"
#include "runtime/containers/logs/log_rotation.h"

namespace skein {
namespace {

constexpr std::int64_t kSpoolBlockBytes = std::int64_t{64} << 10;  // a line of conmon has at most 8 KiB of text
constexpr std::int64_t kHoleBytes = std::int64_t{256} << 10;
constexpr std::size_t kSmallestBlock = 1024;  // of file systems, in bytes
constexpr std::size_t kEntryTextMax = LogMessages::kTextMax;
constexpr std::int64_t kPositionBytesMax = 2 * kEntryTextMax + 256;

struct SpoolPosition {
  std::uint64_t number = 0;
  std::int64_t offset = 0, log_size = 0;
  std::array<LogPiece, 2> begun{LogPiece{false, false, {}, {}}, LogPiece{true, false, {}, {}}};  // stdout, stderr
  std::array<bool, 2> is_split{};  // the log has the beginning of that line
};

WallTime latest_time(const SpoolPosition& at) { return std::max(at.begun[0].at, at.begun[1].at); }

std::string encode_position(const SpoolPosition& at) {
  const auto& [out, err] = at.begun;
  return fmt::format("{} {} {} {} {} {} {} {:d} {:d}\n{}{}", at.number, at.offset, at.log_size, out.at.ns,
                     out.text.size(), err.at.ns, err.text.size(), at.is_split[0], at.is_split[1], out.text, err.text);
}

// A damaged one, after a power failure, reads as the beginning.
SpoolPosition decode_position(const std::string& text) {
  SpoolPosition at;
  auto& [out, err] = at.begun;
  std::size_t out_size = 0, err_size = 0;
  const std::size_t texts = text.find('\n') + 1;
  std::istringstream numbers{text.substr(0, texts)};
  numbers >> at.number >> at.offset >> at.log_size >> out.at.ns >> out_size >> err.at.ns >> err_size;
  if (!numbers || at.offset < 0 || out_size > text.size() - texts) return {};
  numbers >> at.is_split[0] >> at.is_split[1];
  out.text = text.substr(texts, out_size);
  err.text = text.substr(texts + out_size, err_size);
  return at;
}

std::int64_t size_of_file(const UniqueFd& file) {
  struct stat info = {};
  return ::fstat(file.get(), &info) == 0 ? info.st_size : 0;
}

// Fewer bytes at the end of the file.
std::string read_range(const UniqueFd& file, std::int64_t offset, std::int64_t size) {
  std::string bytes(static_cast<std::size_t>(std::max<std::int64_t>(size, 0)), '\0');
  const ssize_t count = ::pread(file.get(), bytes.data(), bytes.size(), offset);
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  return bytes;
}

Refusal spool_fault(const std::string& path) {
  return {Errc::fault, "cannot write " + path + ": " + std::generic_category().message(errno)};
}

bool zero_beginning(const UniqueFd& file, std::int64_t bytes) {
  if (bytes > 0 && ::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, bytes) != 0)
    for (std::int64_t left = bytes; left > 0; left -= kSpoolBlockBytes)
      if (!write_all(file.get(), std::string(static_cast<std::size_t>(std::min(left, kSpoolBlockBytes)), '\0')))
        return false;
  return ::fsync(file.get()) == 0;
}

// Truncates the file that is written, and removes the rotated ones.
Result<void> empty_log_files(const std::string& path) {
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_CLOEXEC)};
  if (file ? ::ftruncate(file.get(), 0) != 0 || ::fsync(file.get()) != 0 : errno != ENOENT) return spool_fault(path);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator{std::filesystem::path{path}.parent_path(), error})
    if (entry.path() != path && entry.path().string().starts_with(path) && ::unlink(entry.path().c_str()) != 0)
      return spool_fault(entry.path());
  return error ? Refusal{Errc::fault, "cannot list the files of " + path} : flush_folder_of(path);
}

bool is_json(const SpooledLog& log) { return log.settings.driver == std::string_view{"json-file"}; }

void append_entry(const LogPiece& piece, const SpooledLog& log, std::string& out) {
  is_json(log) ? append_json_line(piece, log.attrs, out) : append_conmon_line(piece, out);
}

// conmon cuts lines wherever a read ends. An entry of the log is a whole line, or 16 KiB of it, as with Docker. It has
// the time of its last piece, so times rise, as LinePosition needs. All entries of a split line have the same time.
void add_piece(LogPiece piece, const SpooledLog& log, SpoolPosition& at, std::string& out) {
  LogPiece& begun = at.begun[piece.error_stream ? 1 : 0];
  bool& is_split = at.is_split[piece.error_stream ? 1 : 0];
  if (!begun.text.empty()) piece.text.insert(0, std::exchange(begun.text, {}));
  if (is_split) piece.at = begun.at;
  is_split = !piece.full && (is_split || piece.text.size() > kEntryTextMax);
  begun.at = piece.at;
  while (piece.text.size() > kEntryTextMax) {
    std::size_t size = kEntryTextMax;  // not within a character of UTF-8
    while (size > kEntryTextMax - 3 && (static_cast<unsigned char>(piece.text[size]) & 0xc0U) == 0x80) --size;
    append_entry({piece.error_stream, false, piece.at, piece.text.substr(0, size)}, log, out);
    piece.text.erase(0, size);
  }
  if (piece.full)
    append_entry(piece, log, out);
  else
    begun = std::move(piece);
}

// A full disk ends a write of conmon at a block of the file, and the next write that succeeds continues there. Returns
// where that one begins in a line at `offset`; 0: the line is whole. A log that a container prints has earlier times.
std::size_t after_torn_write(std::string_view line, std::int64_t offset) {
  constexpr std::size_t kHeadBytes = 64, kYearDigits = 4;
  for (std::size_t at = kSmallestBlock - static_cast<std::size_t>(offset) % kSmallestBlock; at < line.size();
       at += kSmallestBlock) {
    const std::string_view head = line.substr(at, kHeadBytes);
    // The parser also takes a year without its first digits, and JSON.
    const auto later = head.find_first_not_of("0123456789") == kYearDigits ? parse_log_line(head) : std::nullopt;
    if (!later) continue;
    const auto torn = parse_log_line(line.substr(0, std::min(at, kHeadBytes)));
    if (!torn || torn->at < later->at) return at;
  }
  return 0;
}

bool is_whole_line(std::string_view line) {
  const std::string_view rest = line.substr(line.find(' ') + 1);
  return rest.starts_with("stdout F ") || rest.starts_with("stderr F ");
}

void add_spooled_line(std::string_view line, std::int64_t offset, const SpooledLog& log, SpoolPosition& at,
                      std::string& out) {
  while (const std::size_t cut = after_torn_write(line, offset)) {
    if (auto torn = parse_log_line(line.substr(0, cut))) add_piece(*std::move(torn), log, at, out);
    for (const LogPiece& begun : at.begun)
      if (!begun.text.empty()) add_piece({begun.error_stream, true, latest_time(at), {}}, log, at, out);
    line.remove_prefix(cut);
    offset += static_cast<std::int64_t>(cut);
    append_entry({true, true, parse_log_line(line)->at, "skein: output is missing here: the disk was full"}, log, out);
  }
  if (!is_json(log) && at.begun[0].text.empty() && at.begun[1].text.empty() && is_whole_line(line))
    out.append(line).push_back('\n');  // parsing it would take most of the time
  else if (auto piece = parse_log_line(line))
    add_piece(*std::move(piece), log, at, out);
}

// Holds the lock of one container's spool while it lives.
class SpoolCopy {
 public:
  SpoolCopy(const SpooledLog& log, int create, int lock = LOCK_EX)
      : log_{log}, position_file_{::open(position_path().c_str(), O_RDWR | O_CLOEXEC | create, 0600)} {
    if (!position_file_) return;
    int locked = 0;
    while ((locked = ::flock(position_file_.get(), lock)) != 0 && errno == EINTR) continue;
    is_busy_ = locked != 0 && errno == EWOULDBLOCK;
    at_ = decode_position(read_range(position_file_, 0, std::min(size_of_file(position_file_), kPositionBytesMax)));
  }
  SpoolCopy(const SpoolCopy&) = delete;
  SpoolCopy& operator=(const SpoolCopy&) = delete;
  // Not by closing: a child process has a copy of the descriptor until it calls exec.
  ~SpoolCopy() { ::flock(position_file_.get(), LOCK_UN); }

  Result<void> open() {
    if (!position_file_) return spool_fault(position_path());
    if (auto closed = close(); !closed) return closed;
    if (auto opened = open_log_file(); !opened) return opened;
    at_ = {};
    at_.log_size = size_of_file(file_);
    if (auto saved = save(at_); !saved) return saved;
    const UniqueFd spool{::open(spool_path().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
    return spool ? link_spool(0) : spool_fault(spool_path());
  }

  Result<bool> copy(std::int64_t bytes_max) {
    if (!position_file_) return false;
    if (is_busy_) return Refusal{Errc::conflict, "the spool is being copied"};
    for (;;) {
      const UniqueFd spool{::open(link_path(at_.number).c_str(), O_RDWR | O_CLOEXEC)};
      const bool replaced = is_replaced(spool);  // asked first: then the size is final
      const std::int64_t size = size_of_file(spool);
      while (at_.offset < size) {
        if (bytes_max <= 0) return true;
        const std::int64_t before = at_.offset;
        if (auto copied = copy_block(spool, size); !copied) return copied.refusal();
        if (at_.offset == before) break;  // conmon is in the middle of a line
        bytes_max -= at_.offset - before;
      }
      if (!replaced) return false;
      if (auto moved = take_next_spool(); !moved) return moved.refusal();
    }
  }

  Result<void> close() {
    if (!position_file_) return {};
    if (auto copied = copy(INT64_MAX); !copied) return copied.refusal();
    SpoolPosition next = at_;
    std::string out;
    for (LogPiece& begun : next.begun) {
      if (!next.is_split[begun.error_stream ? 1 : 0]) begun.at = latest_time(next);
      if (!begun.text.empty()) append_entry(begun, log_, out);
      begun.text.clear();
    }
    if (!out.empty()) {
      if (auto ready = make_room(0); !ready) return ready;
      if (auto written = write(out, std::move(next)); !written) return written;
    }
    ::unlink(spool_path().c_str());
    ::unlink(link_path(at_.number).c_str());
    return {};
  }

  // conmon appends to the spool, so its copied part is overwritten. Readers and make_room() notice a truncated log.
  Result<void> erase() {
    if (auto copied = copy(INT64_MAX); !copied) return copied.refusal();
    const UniqueFd spool{::open(link_path(at_.number).c_str(), O_WRONLY | O_CLOEXEC)};
    if (spool && !zero_beginning(spool, at_.offset)) return spool_fault(spool_path());
    if (auto emptied = empty_log_files(log_.path); !emptied || !position_file_) return emptied;
    SpoolPosition next;
    next.number = at_.number;
    next.offset = at_.offset;
    const auto size = std::ssize(encode_position(next));
    if (auto saved = save(std::move(next)); !saved) return saved;
    const bool is_cut = ::ftruncate(position_file_.get(), size) == 0 && ::fsync(position_file_.get()) == 0;
    return is_cut ? Result<void>{} : spool_fault(position_path());
  }

 private:
  std::string position_path() const { return log_.dir + "/output.position"; }
  std::string spool_path() const { return log_.dir + "/" + kSpoolName; }
  std::string link_path(std::uint64_t number) const { return fmt::format("{}/output.{}", log_.dir, number); }

  // Whether there is a spool, and `copied` is not that one.
  bool is_replaced(const UniqueFd& copied) const {
    struct stat newest = {}, own = {};
    if (::stat(spool_path().c_str(), &newest) != 0) return false;
    if (!copied) return ::access(link_path(at_.number).c_str(), F_OK) != 0;
    return ::fstat(copied.get(), &own) == 0 && own.st_ino != newest.st_ino;
  }

  Result<void> link_spool(std::uint64_t number) const {
    const std::string link = link_path(number);
    ::unlink(link.c_str());
    if (::link(spool_path().c_str(), link.c_str()) != 0) return spool_fault(link);
    return {};
  }

  Result<void> take_next_spool() {
    SpoolPosition next = at_;
    ++next.number;
    next.offset = 0;
    if (auto linked = link_spool(next.number); !linked) return linked;
    if (auto saved = save(std::move(next)); !saved) return saved;
    ::unlink(link_path(at_.number - 1).c_str());
    return {};
  }

  Result<void> copy_block(const UniqueFd& spool, std::int64_t spool_size) {
    const std::string block = read_range(spool, at_.offset, std::min(spool_size - at_.offset, kSpoolBlockBytes));
    const bool is_damaged = block.find('\n') == std::string::npos;
    if (is_damaged && std::ssize(block) < kSpoolBlockBytes) return {};
    const std::int64_t backlog = spool_size - at_.offset - std::ssize(block);
    if (auto ready = make_room(backlog); !ready) return ready;
    SpoolPosition next = at_;
    std::string out;
    std::size_t begin = is_damaged ? block.size() : 0;
    for (std::size_t end = 0; (end = block.find('\n', begin)) != std::string::npos; begin = end + 1) {
      if (is_full(at_.log_size + std::ssize(out), backlog)) break;
      add_spooled_line(std::string_view{block}.substr(begin, end - begin),
                       at_.offset + static_cast<std::int64_t>(begin), log_, next, out);
    }
    next.offset += static_cast<std::int64_t>(begin);
    const std::int64_t freed = at_.offset / kHoleBytes * kHoleBytes, unused = next.offset / kHoleBytes * kHoleBytes;
    if (auto written = write(out, std::move(next)); !written) return written;
    if (unused > freed) ::fallocate(spool.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, freed, unused - freed);
    return {};
  }

  // `backlog`: bytes of the spool after the present block. Copying is faster than sending to a collector, so a large
  // backlog goes into one file: rotation would delete lines that were not sent.
  bool is_full(std::int64_t log_size, std::int64_t backlog) const {
    const LogSettings& settings = log_.settings;
    const bool stays_whole = settings.forwarded() && backlog > settings.max_size / 2;
    return settings.max_size > 0 && log_size >= (stays_whole ? settings.monitor_bound() : settings.max_size);
  }

  // By its name each time, because logrotate may have renamed it.
  Result<void> open_log_file() {
    file_.reset(::open(log_.path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0640));
    return file_ ? Result<void>{} : spool_fault(log_.path);
  }

  // Opens the log, and rotates it if it is full.
  Result<void> make_room(std::int64_t backlog) {
    if (auto opened = open_log_file(); !opened) return opened;
    if (is_full(std::min(at_.log_size, size_of_file(file_)), backlog)) {
      shift_log_files(log_.settings, log_.path);
      if (auto opened = open_log_file(); !opened) return opened;
      pack_log_files(log_.settings, log_.path);
      if (size_of_file(file_) > 0) return Refusal{Errc::fault, "cannot rotate " + log_.path};
    }
    SpoolPosition next = at_;
    next.log_size = size_of_file(file_);
    return next.log_size < at_.log_size ? save(std::move(next)) : Result<void>{};  // rotated, or truncated
  }

  // `out` is what the input up to `next` gives. An earlier attempt may have written its beginning.
  Result<void> write(std::string_view out, SpoolPosition next) {
    const std::int64_t size = size_of_file(file_);
    const std::string written = read_range(file_, at_.log_size, std::min(size - at_.log_size, std::ssize(out)));
    const bool is_own = out.starts_with(written);
    next.log_size = (is_own ? at_.log_size : size) + std::ssize(out);
    if (is_own) out.remove_prefix(written.size());
    while (!out.empty()) {
      const ssize_t count = ::write(file_.get(), out.data(), out.size());
      if (count <= 0) return spool_fault(log_.path);
      out.remove_prefix(static_cast<std::size_t>(count));
    }
    return save(std::move(next));
  }

  // One write in place, within a block or into allocated space: a kill or a full disk cannot tear it.
  Result<void> save(SpoolPosition next) {
    const std::string text = encode_position(next);
    const int fd = position_file_.get();
    const bool needs_blocks = text.size() > kSmallestBlock && std::ssize(text) > size_of_file(position_file_);
    if (needs_blocks && ::fallocate(fd, 0, 0, std::ssize(text)) != 0 && errno != EOPNOTSUPP)
      return spool_fault(position_path());
    if (::pwrite(fd, text.data(), text.size(), 0) != std::ssize(text)) return spool_fault(position_path());
    at_ = std::move(next);
    return {};
  }

  const SpooledLog& log_;
  const UniqueFd position_file_;
  UniqueFd file_;  // the log
  SpoolPosition at_;
  bool is_busy_ = false;  // LOCK_NB has failed
};

}  // namespace

SpooledLog spooled_log_of(const Container& container) {
  nlohmann::json attrs;
  for (const auto& [key, value] : log_details(container.record)) attrs[key] = value;
  return {container.dir, container.record.log_path,
          attrs.is_null() ? "" : attrs.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), container.log};
}

Result<void> open_spool(const SpooledLog& log) { return SpoolCopy{log, O_CREAT}.open(); }
Result<bool> copy_spool(const SpooledLog& log, std::int64_t bytes_max) { return SpoolCopy{log, 0}.copy(bytes_max); }
Result<bool> try_copy_spool(const SpooledLog& log, std::int64_t bytes_max) {
  return SpoolCopy{log, 0, LOCK_EX | LOCK_NB}.copy(bytes_max);
}
Result<void> close_spool(const SpooledLog& log) { return SpoolCopy{log, 0}.close(); }
Result<void> erase_log(const SpooledLog& log) { return SpoolCopy{log, 0}.erase(); }

std::uint64_t log_disk_bytes(const std::string& path) {
  constexpr std::int64_t kStatBlockBytes = 512;
  if (path.empty()) return 0;
  std::int64_t bytes = 0;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{std::filesystem::path{path}.parent_path(), ignored}) {
    const bool counts = entry.path().string().starts_with(path) || entry.path().filename() == kSpoolName;
    if (struct stat info = {}; counts && ::lstat(entry.path().c_str(), &info) == 0)
      bytes += std::min<std::int64_t>(info.st_size, info.st_blocks * kStatBlockBytes);  // a spool has holes
  }
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace skein
