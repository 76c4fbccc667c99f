#include "runtime/containers/logs/log_reader.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_format.h"
#include "runtime/containers/logs/log_rotation.h"
#include "runtime/system/folder_watch.h"

namespace skein {
namespace {

constexpr std::size_t kReadBlockBytes = 64 * 1024;
constexpr std::size_t kLastReadBytes = 128;  // more than the time stamp of a line
constexpr int kFilesMax = 1000;

struct Inode {
  dev_t device = 0;
  ino_t number = 0;
  bool operator==(const Inode&) const = default;
};

Inode inode_of(int fd) {
  struct stat info = {};
  return ::fstat(fd, &info) == 0 ? Inode{info.st_dev, info.st_ino} : Inode{};
}

// How many files ago it was written; of one that is not there any more, the number of files. While a log is rotated one
// name may be missing.
int age_of(const std::string& path, const UniqueFd& reading) {
  int missing = 0;
  for (int age = 0; age < kFilesMax; ++age) {
    const auto file = open_log(path, age);
    if (is_part(reading, file)) return age;
    missing = file ? 0 : missing + 1;
    if (missing == 2) return age - 1;
  }
  return kFilesMax;
}

// What follows the part being read; empty: nothing yet.
UniqueFd open_following(const std::string& path, const UniqueFd& reading) {
  while (true) {
    const int age = age_of(path, reading);
    if (age == 0) return {};
    auto next = open_log(path, age - 1);
    if (!next || age_of(path, reading) == age) return next;  // else it has been rotated meanwhile
  }
}

// Counts messages from a file's end towards its beginning, until `wanted` are found.
class TailFinder {
 public:
  explicit TailFinder(std::uint64_t wanted) : wanted_{wanted} {}

  // Where reading this file has to begin; nothing if the messages wanted reach back into an older file.
  std::optional<off_t> scan(int fd) {
    struct stat info = {};
    if (::fstat(fd, &info) != 0) return std::nullopt;
    off_t at = info.st_size;
    if (wanted_ == 0) return at;
    std::string block;  // the file from `at` on, up to the end of the line that was looked at last
    while (at > 0) {
      const auto size = static_cast<std::size_t>(std::min<off_t>(at, kReadBlockBytes));
      std::string before(size, '\0');
      at -= static_cast<off_t>(size);
      if (::pread(fd, before.data(), size, at) != static_cast<ssize_t>(size)) return std::nullopt;
      block.insert(0, before);
      if (const auto found = look(block)) return at + static_cast<off_t>(*found);
    }
    if (!block.empty() && end_of_message(block)) return static_cast<off_t>(block.size() + 1);
    return std::nullopt;
  }

 private:
  // Takes whole lines off the block's end; the offset behind the line that ends one message too many.
  std::optional<std::size_t> look(std::string& block) {
    while (true) {
      if (!block.empty() && block.back() == '\n') block.pop_back();
      const auto newline = block.rfind('\n');
      if (newline == std::string::npos) return std::nullopt;
      const auto line_end = block.size() + 1;
      if (end_of_message(std::string_view{block}.substr(newline + 1))) return line_end;
      block.resize(newline + 1);
    }
  }

  // True when this line ends the message before the first one wanted.
  bool end_of_message(std::string_view line) {
    const auto piece = parse_log_line(line);
    if (!piece) return false;
    auto& closed = closed_[piece->error_stream ? 1 : 0];
    if (!piece->full && closed) return false;  // the beginning of a message that has been counted
    closed = true;
    return ++found_ > wanted_;
  }

  const std::uint64_t wanted_;
  std::uint64_t found_ = 0;
  std::array<bool, 2> closed_{};
};

class FileCursor final : public LogCursor {
 public:
  FileCursor(LogSource source, const LogQuery& query) : source_{std::move(source)}, query_{query} {
    go_to_start();
    begin_file();
  }

  Progress read(const LineSink& sink) override {
    if (done_) return Progress::ended;
    const bool grows = query_.follow && source_.running();  // asked before reading: what came until then is in the file
    if (!has_read_all_asked() && (read_block(sink) || next_file(sink))) return done_ ? Progress::ended : Progress::more;
    buffer_.shrink_to_fit();
    if (grows) return Progress::waiting;
    for (auto line = joiner_.rest(); line && !done_; line = joiner_.rest()) give(*line, sink);
    done_ = true;
    return Progress::ended;
  }
  std::string folder() const override { return source_.path.substr(0, source_.path.rfind('/')); }

 private:
  // What there is now, newest first. The log may be rotated meanwhile: then a file shows up twice in a row.
  std::vector<UniqueFd> open_all() const {
    std::vector<UniqueFd> files;
    for (int age = 0; age < kFilesMax; ++age) {
      auto file = open_log(source_.path, age);
      if (!file && age > 0) break;
      if (!file || (!files.empty() && inode_of(file.get()) == inode_of(files.back().get()))) continue;
      files.push_back(std::move(file));
    }
    return files;
  }

  void go_to_start() {
    auto files = open_all();
    if (struct stat info = {}; !query_.follow && !files.empty() && ::fstat(files.front().get(), &info) == 0)
      end_ = {Inode{info.st_dev, info.st_ino}, info.st_size};
    TailFinder finder{query_.tail.value_or(0)};
    for (std::size_t n = 0; n < files.size(); ++n) {
      if (!query_.tail && n + 1 < files.size()) {
        newer_.push_back(std::move(files[n]));
        continue;
      }
      fd_ = unpacked(std::move(files[n]));
      if (!query_.tail) return;
      const auto start = finder.scan(fd_.get());
      ::lseek(fd_.get(), start.value_or(0), SEEK_SET);
      if (start || n + 1 == files.size()) return;
      newer_.push_back(std::move(fd_));
    }
  }

  // A reader that is slower than the container would never reach the end.
  bool has_read_all_asked() const {
    return end_ && end_->first == inode_of(fd_.get()) && ::lseek(fd_.get(), 0, SEEK_CUR) >= end_->second;
  }

  // Returns false at the end of the file.
  bool read_block(const LineSink& sink) {
    if (!fd_) return false;
    rewind_if_truncated();
    std::array<char, kReadBlockBytes> block;
    const auto n = ::read(fd_.get(), block.data(), block.size());
    if (n <= 0) return false;
    const std::string_view bytes{block.data(), static_cast<std::size_t>(n)};
    last_read_ = bytes.substr(bytes.size() - std::min(bytes.size(), kLastReadBytes));
    buffer_ += bytes;
    take_lines(sink);
    return true;
  }

  // logrotate's copytruncate empties the file, which may have grown past this position again.
  void rewind_if_truncated() {
    if (bytes_before(last_read_.size()) == last_read_) return;
    ::lseek(fd_.get(), 0, SEEK_SET);
    begin_file();
  }

  // Those before the position of fd_; fewer if the file does not have them.
  std::string bytes_before(std::size_t count) const {
    const off_t end = ::lseek(fd_.get(), 0, SEEK_CUR);
    const off_t size = std::clamp<off_t>(end, 0, static_cast<off_t>(count));
    std::string bytes(static_cast<std::size_t>(size), '\0');
    const ssize_t read = ::pread(fd_.get(), bytes.data(), bytes.size(), end - size);
    bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(read, 0)));
    return bytes;
  }

  void begin_file() {
    buffer_.clear();
    last_read_ = bytes_before(kLastReadBytes);
  }

  void take_lines(const LineSink& sink) {
    std::size_t begin = 0;
    for (std::size_t end = 0; !done_ && (end = buffer_.find('\n', begin)) != std::string::npos; begin = end + 1) {
      const std::string_view text = std::string_view{buffer_}.substr(begin, end - begin);
      if (query_.since.ns != 0 && time_at_line_end(text).value_or(query_.since) < query_.since) continue;
      const auto piece = parse_log_line(text);
      // By piece: the unfinished last line of a run would make the first line of the next run too old.
      if (!piece || (query_.since.ns != 0 && piece->at < query_.since)) continue;
      last_at_ = piece->at;
      if (const auto line = joiner_.add(*piece)) give(*line, sink);
    }
    buffer_.erase(0, begin);
  }

  void give(const LogLine& line, const LineSink& sink) {
    if (!is_too_late(line)) return give_if_wanted(line, sink);
    for (auto begun = joiner_.rest(); begun && !done_; begun = joiner_.rest())  // on the other stream
      if (!is_too_late(*begun)) give_if_wanted(*begun, sink);
    done_ = true;
  }

  bool is_too_late(const LogLine& line) const { return query_.until.ns != 0 && line.at > query_.until; }

  void give_if_wanted(const LogLine& line, const LineSink& sink) {
    if (line.error_stream ? !query_.err : !query_.out) return;
    done_ = !sink(line);
  }

  // Opens the file that follows the one just read, if the log has been rotated since.
  bool next_file(const LineSink& sink) {
    if (!newer_.empty()) {
      if (fd_ && read_more()) return true;
      fd_ = unpacked(std::move(newer_.back()));
      newer_.pop_back();
      begin_file();
      return true;
    }
    auto next = unpacked(fd_ ? open_following(source_.path, fd_) : open_log(source_.path, 0));
    if (!next) return false;
    if (fd_ && read_more()) return true;  // written between our last read and the rotation
    if (has_missed_a_file()) done_ = !sink(rotated_away_notice(last_at_));
    fd_ = std::move(next);
    begin_file();
    return true;
  }

  // A file that followed the one being read has been dropped, too.
  bool has_missed_a_file() const {
    struct stat info = {};
    return ::fstat(fd_.get(), &info) == 0 &&
           dropped_until(source_.path).ns > info.st_mtim.tv_sec * kSecondNs + info.st_mtim.tv_nsec;
  }

  bool read_more() {
    struct stat info = {};
    return ::fstat(fd_.get(), &info) == 0 && info.st_size > ::lseek(fd_.get(), 0, SEEK_CUR);
  }

  const LogSource source_;
  const LogQuery query_;
  UniqueFd fd_;
  std::vector<UniqueFd> newer_;  // those that were there at the start and come after fd_, the next one last
  std::optional<std::pair<Inode, off_t>> end_;  // without follow: the newest file and its size at the start
  std::string buffer_;
  std::string last_read_;  // the bytes before the position of fd_
  LineJoiner joiner_;
  WallTime last_at_;  // of the last line that was read
  bool done_ = false;
};

}  // namespace

std::unique_ptr<LogCursor> open_log_cursor(LogSource source, const LogQuery& query) {
  return std::make_unique<FileCursor>(std::move(source), query);
}

LogLine rotated_away_notice(WallTime after) {
  return {true, after, "skein: lines are missing here: the log was rotated before they were read\n", true};
}

void read_to_end(LogCursor& cursor, const LineSink& sink, const std::function<bool()>& cancelled) {
  std::optional<FolderWatch> watch;
  while (!cancelled()) {
    const LogCursor::Progress progress = cursor.read(sink);
    if (progress == LogCursor::Progress::ended) return;
    if (progress == LogCursor::Progress::more) continue;
    if (!watch) {  // reads once more, because a line may have come before the watch
      watch.emplace().add({}, cursor.folder());
      continue;
    }
    pollfd waiting{watch->fd(), POLLIN, 0};
    ::poll(&waiting, 1, FolderWatch::kPollMs);
    (void)watch->take_changed();
  }
}

// Closing a file that was open for writing is an event of inotify.
void wake_followers(const std::string& path) { const UniqueFd log{::open(path.c_str(), O_WRONLY | O_CLOEXEC)}; }

}  // namespace skein
