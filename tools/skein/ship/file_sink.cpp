// Writes events to a file, one per line. The file is opened for each group of events, so that other programs can rotate
// it. After a crash, writing continues after the last complete line, so each event is in the file once.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "events/base/unique_fd.h"
#include "tools/skein/ship/event_sink.h"

namespace skein::cli {
namespace {

constexpr std::uint64_t kTailBytesFirst = std::uint64_t{64} << 10;
constexpr std::uint64_t kTailBytesMax = std::uint64_t{64} << 20;  // more than two lines of any size

// The end of a file, with its last complete line. Empty: it cannot be read.
std::string tail_with_last_line(int file, std::uint64_t size) {
  for (std::uint64_t bytes = kTailBytesFirst;; bytes *= 4) {
    std::string tail(std::min(size, bytes), '\0');
    const auto count = ::pread(file, tail.data(), tail.size(), static_cast<off_t>(size - tail.size()));
    if (count != static_cast<ssize_t>(tail.size())) return {};
    if (bytes >= std::min(size, kTailBytesMax) || tail.find('\n') != tail.rfind('\n')) return tail;
  }
}

class FileSink final : public EventSink {
 public:
  explicit FileSink(const SinkOptions& options)
      : path_{options.destination}, rotate_size_{options.rotate_size}, keep_{options.keep} {
    cut_torn_line();
  }
  Result<void> send(const EventLines& events) override;
  std::optional<EventLine> last_event() const override { return last_; }

 private:
  Refusal trouble(const char* doing) const {
    return {Errc::unavailable, fmt::format("{} {}: {}", doing, path_, std::strerror(errno))};
  }
  void cut_torn_line();
  Result<void> rotate() const;

  const std::string path_;
  const std::int64_t rotate_size_;
  const std::uint64_t keep_;
  std::optional<EventLine> last_;
};

// The last line may be incomplete if the process that wrote it was ended.
void FileSink::cut_torn_line() {
  const UniqueFd file{::open(path_.c_str(), O_RDWR | O_CLOEXEC)};
  struct stat info {};
  if (!file || ::fstat(file.get(), &info) != 0 || info.st_size == 0) return;
  const auto size = static_cast<std::uint64_t>(info.st_size);
  const std::string tail = tail_with_last_line(file.get(), size);
  const std::size_t end = tail.rfind('\n') + 1;  // 0: there is no newline
  if (end == 0 && tail.size() < size) return;    // not written by this program
  if (end != tail.size() && ::ftruncate(file.get(), static_cast<off_t>(size - tail.size() + end)) != 0) return;
  if (end == 0) return;
  const std::size_t begin = end > 1 ? tail.rfind('\n', end - 2) + 1 : 0;
  last_ = parse_event_line(tail.substr(begin, end - begin));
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

Result<void> FileSink::send(const EventLines& events) {
  struct stat info {};
  if (rotate_size_ > 0 && ::stat(path_.c_str(), &info) == 0 && info.st_size >= rotate_size_)
    if (auto rotated = rotate(); !rotated) return rotated;
  const UniqueFd file{::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)};
  if (!file || ::fstat(file.get(), &info) != 0) return trouble("opening");
  std::string text;
  for (const EventLine& event : events) text += event.text + "\n";
  const auto written = ::write(file.get(), text.data(), text.size());
  if (written == static_cast<ssize_t>(text.size()) && ::fdatasync(file.get()) == 0) return {};
  if (written >= 0 && written < static_cast<ssize_t>(text.size())) errno = ENOSPC;
  const Refusal refusal = trouble("writing");
  if (::ftruncate(file.get(), info.st_size) != 0) return trouble("taking back a part that was written to");
  return refusal;
}

}  // namespace

std::unique_ptr<EventSink> file_sink(const SinkOptions& options) { return std::make_unique<FileSink>(options); }

}  // namespace skein::cli
