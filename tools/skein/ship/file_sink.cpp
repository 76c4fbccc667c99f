// Appends events to a file, one per line. The file is opened and locked for each group of events, so other programs
// can rotate it and several shippers can share it. The file is written before the cursor, so after a crash it may have
// events beyond the cursor. These are not written again, and an incomplete one is repaired. Other text is kept.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <unordered_set>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/event_stream/log_line.h"
#include "tools/skein/ship/event_sink.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr off_t kTailBytesFirst = off_t{4} << 10;
constexpr off_t kTailBytesMax = off_t{64} << 20;  // more than an event of any size

// The first field `name` in a line of JSON, if it is text without escapes. Much faster than parsing the line.
std::optional<std::string> quoted_field(const std::string& line, const std::string& name) {
  const std::string key = '"' + name + "\":";
  const std::size_t found = line.find(key);
  const std::size_t quote = found == std::string::npos ? found : line.find_first_not_of(' ', found + key.size());
  if (quote == std::string::npos || line[quote] != '"') return std::nullopt;
  return line.substr(quote + 1, line.find('"', quote + 1) - quote - 1);
}

// What follows the last newline of a file, at most its last kTailBytesMax. nullopt: the file cannot be read.
std::optional<std::string> unterminated_end(int file, off_t size) {
  for (off_t bytes = kTailBytesFirst;; bytes *= 4) {
    const off_t count = std::min(size, bytes);
    std::string tail(static_cast<std::size_t>(count), '\0');
    if (count > 0 && ::pread(file, tail.data(), tail.size(), size - count) != count) return std::nullopt;
    const std::size_t begin = tail.rfind('\n') + 1;  // 0: there is no newline
    if (begin > 0 || bytes >= std::min(size, kTailBytesMax)) return tail.substr(begin);
  }
}

// Whether `text` is the beginning of a line of the event stream, but not a whole one.
bool is_torn_event(const std::string& text) {
  const bool is_cloud_event =
      text.starts_with(R"({"specversion":"1.0",)") && quoted_field(text, "type").value_or("").starts_with("skein.");
  return (is_cloud_event || text.starts_with(fmt::format(R"({{"schema":{},)", kLineSchema))) && !Json::accept(text);
}

class FileSink final : public EventSink {
 public:
  explicit FileSink(const SinkOptions& options)
      : path_{options.destination}, rotate_size_{options.rotate_size}, keep_{options.keep} {}
  Result<void> send(const EventLines& events) override;
  LogMark resume_after(const std::string& position) override;

 private:
  Refusal trouble(const char* doing) const {
    return {Errc::unavailable, fmt::format("{} {}: {}", doing, path_, std::strerror(errno))};
  }
  Result<void> rotate() const;
  Result<void> append(const std::string& lines, bool may_rotate) const;
  Result<void> write_after(const std::string& end, int file, off_t size, const std::string& lines) const;
  Result<void> write(int file, off_t size, const std::string& text) const;

  const std::string path_;
  const std::int64_t rotate_size_;
  const std::uint64_t keep_;
  std::unordered_set<std::string> present_;  // ids of the events beyond the cursor that the file had at the start
};

// Reads the whole file, because the lines of several shippers are not in the order of the log.
LogMark FileSink::resume_after(const std::string& position) {
  struct stat info {};
  if (::stat(path_.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return {};
  const auto cursor = parse_position(position);
  LogMark last;
  std::ifstream file{path_};
  for (std::string line; std::getline(file, line) && !file.eof();) {
    EventLine event{.text = {}, .position = quoted_field(line, "position").value_or("")};
    const auto at = parse_position(event.position);
    if (!at) continue;
    last = {};
    if (cursor && !(*cursor < *at)) continue;
    const auto digest = quoted_field(line, "digest");
    if (!digest || !Json::accept(line)) continue;
    event.mark = {at->index, *digest};
    present_.insert(shipped_id(event));
    last = event.mark;
  }
  return last;
}

// events.json -> events.json.1 -> events.json.2 ...
Result<void> FileSink::rotate() const {
  for (std::uint64_t i = keep_; i > 0; --i) {
    const std::string from = i == 1 ? path_ : fmt::format("{}.{}", path_, i - 1);
    if (::rename(from.c_str(), fmt::format("{}.{}", path_, i).c_str()) != 0 && errno != ENOENT)
      return trouble("rotating");
  }
  if (keep_ == 0 && ::unlink(path_.c_str()) != 0) return trouble("removing");
  return {};
}

// A file that has some of the events is not rotated before the cursor has passed them.
Result<void> FileSink::send(const EventLines& events) {
  std::string lines;
  bool all_new = true;
  for (const EventLine& event : events) {
    if (present_.contains(shipped_id(event)))
      all_new = false;
    else
      lines += event.text + "\n";
  }
  return lines.empty() ? Result<void>{} : append(lines, all_new);
}

Result<void> FileSink::append(const std::string& lines, bool may_rotate) const {
  for (;;) {
    const UniqueFd file{::open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600)};
    struct stat info {};
    if (!file || ::flock(file.get(), LOCK_EX) != 0 || ::fstat(file.get(), &info) != 0) return trouble("opening");
    if (info.st_size == 0) (void)flush_folder_of(path_);  // the user may lack the right to read the folder
    const auto end = unterminated_end(file.get(), info.st_size);
    if (!end) return trouble("reading");
    if (!end->empty()) return write_after(*end, file.get(), info.st_size, lines);
    if (!may_rotate || rotate_size_ <= 0 || info.st_size < rotate_size_) return write(file.get(), info.st_size, lines);
    struct stat named {};
    if (::stat(path_.c_str(), &named) != 0 || named.st_ino != info.st_ino) continue;  // another shipper has rotated it
    if (auto rotated = rotate(); !rotated) return rotated;
  }
}

// The unterminated `end` of the file is completed if it begins the first line, and removed if it begins another event.
Result<void> FileSink::write_after(const std::string& end, int file, off_t size, const std::string& lines) const {
  if (lines.starts_with(end)) return write(file, size, lines.substr(end.size()));
  if (!is_torn_event(end)) return write(file, size, "\n" + lines);
  const off_t whole = size - static_cast<off_t>(end.size());
  if (::ftruncate(file, whole) != 0) return trouble("removing an incomplete event from");
  return write(file, whole, lines);
}

// After an error, removes the part that was written, unless another program has appended to the file meanwhile.
Result<void> FileSink::write(int file, off_t size, const std::string& text) const {
  const auto written = ::write(file, text.data(), text.size());
  if (written == static_cast<ssize_t>(text.size()) && ::fdatasync(file) == 0) return {};
  if (written >= 0 && written < static_cast<ssize_t>(text.size())) errno = ENOSPC;
  const Refusal refusal = trouble("writing");
  if (written > 0 && ::lseek(file, 0, SEEK_END) == size + written && ::ftruncate(file, size) != 0)
    return trouble("taking back a part that was written to");
  return refusal;
}

}  // namespace

std::unique_ptr<EventSink> file_sink(const SinkOptions& options) { return std::make_unique<FileSink>(options); }

}  // namespace skein::cli
