#include "runtime/entry/request_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ranges>
#include <tuple>
#include <vector>

#include "events/base/files.h"
#include "events/base/text.h"
#include "runtime/entry/request_line.h"

namespace skein::entry {
namespace {

constexpr std::int64_t kRequestFileBytesMax = 4 << 20;
constexpr std::int64_t kFilesOfBudget = 16;
constexpr std::size_t kPageReadBytes = 64 << 20, kPageFoundBytes = 256 << 10;
constexpr std::int64_t kLineDisorder_ns = kSecondNs;  // between the lines of several threads, and a file's time
constexpr const char* kDroppedMark = "/dropped";

struct RequestFile {
  std::uint64_t position = 0;
  std::int64_t size = 0, written_ns = 0;
  std::string path;
  std::uint64_t end() const { return position + static_cast<std::uint64_t>(size); }
};

std::int64_t written_ns_of(const struct stat& info) { return info.st_mtim.tv_sec * kSecondNs + info.st_mtim.tv_nsec; }

// Oldest first.
std::vector<RequestFile> request_files_in(const std::string& folder) {
  std::vector<RequestFile> files;
  std::error_code error;
  for (const auto& each : std::filesystem::directory_iterator{folder, error}) {
    const auto position = parse_number<std::uint64_t>(each.path().filename().native());
    if (struct stat info = {}; position && ::stat(each.path().c_str(), &info) == 0)
      files.push_back({*position, info.st_size, written_ns_of(info), each.path()});
  }
  std::ranges::sort(files, {}, &RequestFile::position);
  return files;
}

// From one position to another; less if the file does not have them any more.
std::string bytes_of(const RequestFile& file, std::uint64_t from, std::uint64_t to) {
  const UniqueFd fd{::open(file.path.c_str(), O_RDONLY | O_CLOEXEC)};
  std::string bytes;
  bytes.resize_and_overwrite(to - from, [&](char* data, std::size_t size) {
    const ssize_t count = ::pread(fd.get(), data, size, static_cast<off_t>(from - file.position));
    return static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  });
  return bytes;
}

bool begins_after(const RequestFile& file, std::int64_t until_ns) {
  constexpr std::int64_t kMillisecond_ns = 1'000'000;
  const auto first_ms = leading_number<std::int64_t>(bytes_of(file, file.position, file.position + 16));
  return until_ns != 0 && first_ms > (until_ns + kLineDisorder_ns) / kMillisecond_ns;
}

class RequestPage {
 public:
  explicit RequestPage(const RequestSearch& search) : search_{search}, matcher_{search} {}

  // Searches the lines from the last to the first. False: the page is full, and has its `next`.
  bool read(std::string_view lines, std::uint64_t position) {
    read_bytes_ += lines.size();
    for (lines = lines.substr(0, lines.rfind('\n') + 1); !lines.empty();) {
      if (std::cmp_greater_equal(found.requests_size(), search_.limit()) || found_bytes_ >= kPageFoundBytes) {
        found.set_next(position + lines.size());
        return false;
      }
      lines.remove_suffix(1);
      const auto* before = static_cast<const char*>(::memrchr(lines.data(), '\n', lines.size()));
      const std::size_t begin = before == nullptr ? 0 : static_cast<std::size_t>(before - lines.data()) + 1;
      take(lines.substr(begin));
      lines = lines.substr(0, begin);
    }
    if (read_bytes_ >= kPageReadBytes) found.set_next(position);
    return found.next() == 0;
  }

  FoundRequests found;

 private:
  void take(std::string_view text) {
    if (const std::optional<RequestLine> line = parse_request_line(text)) {
      if (matcher_.matches(*line)) found_bytes_ += (*found.add_requests() = logged_request(*line)).ByteSizeLong();
    } else if (const std::optional<RequestGap> gap = parse_gap_line(text); gap && matcher_.covers(gap->until_ns())) {
      found_bytes_ += (*found.add_gaps() = *gap).ByteSizeLong();
    }
  }

  const RequestSearch& search_;
  const RequestMatcher matcher_;
  std::size_t read_bytes_ = 0, found_bytes_ = 0;
};

}  // namespace

std::int64_t RequestFiles::file_bytes() const { return std::min(kRequestFileBytesMax, budget_.bytes / kFilesOfBudget); }

// A position is at least the time, so positions keep rising after all files have expired.
bool RequestFiles::begin_file(WallTime now) {
  file_.reset();
  if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) return false;
  const std::vector<RequestFile> files = request_files_in(folder_);
  const std::uint64_t position = std::max(static_cast<std::uint64_t>(now.ns), files.empty() ? 0 : files.back().end());
  if (!files.empty() && files.back().size == 0) ::unlink(files.back().path.c_str());
  trim(now);
  const std::string path = fmt::format("{}/{}", folder_, position);
  file_.reset(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  size_ = 0;
  begun_ = now;
  return static_cast<bool>(file_);
}

bool RequestFiles::append(std::string_view lines, WallTime now) {
  const bool is_full = size_ + std::ssize(lines) > file_bytes() || now.ns - begun_.ns > budget_.age_ns / kFilesOfBudget;
  if ((!file_ || is_full) && !begin_file(now)) return false;
  if (write_all(file_.get(), lines)) {
    size_ += std::ssize(lines);
    return true;
  }
  const int error = errno;
  std::ignore = ::ftruncate(file_.get(), size_);
  errno = error;
  return false;
}

bool RequestFiles::trim(WallTime now) {
  const std::vector<RequestFile> files = request_files_in(folder_);
  std::int64_t bytes = file_ ? file_bytes() - size_ : file_bytes();
  for (const RequestFile& file : files) bytes += file.size;
  for (const RequestFile& file : files) {
    if (bytes <= budget_.bytes && now.ns - file.written_ns < budget_.age_ns) return true;
    // The emptied file becomes the marker. It keeps its time, and renaming needs no free space.
    const UniqueFd fd{::open(file.path.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC)};
    const timespec time{file.written_ns / kSecondNs, file.written_ns % kSecondNs};
    ::futimens(fd.get(), std::array{time, time}.data());
    std::ignore = ::rename(file.path.c_str(), (folder_ + kDroppedMark).c_str());
    bytes -= file.size;
  }
  file_.reset();
  return false;
}

void RequestFiles::clear() {
  file_.reset();
  discard_path(folder_);
}

void read_requests_since(const std::string& folder, WallTime since, const std::function<void(std::string_view)>& take) {
  for (const RequestFile& file : request_files_in(folder)) {
    if (file.written_ns < since.ns) continue;
    const std::string bytes = bytes_of(file, file.position, file.end());
    for (std::size_t at = 0, end = 0; (end = bytes.find('\n', at)) != bytes.npos; at = end + 1)
      take(std::string_view{bytes}.substr(at, end - at));
  }
}

FoundRequests search_requests(const std::string& folder, const RequestSearch& search) {
  const std::vector<RequestFile> files = request_files_in(folder);
  const RequestFilter& filter = search.filter();
  RequestPage page{search};
  page.found.set_end(files.empty() ? search.after() : files.back().end());
  for (const RequestFile& file : files | std::views::reverse) {
    if (file.end() <= search.after() || file.written_ns + kLineDisorder_ns < filter.since_ns()) return page.found;
    const std::uint64_t from = std::max(file.position, search.after());
    const std::uint64_t to = search.before() == 0 ? file.end() : std::min(file.end(), search.before());
    if (from >= to || begins_after(file, filter.until_ns())) continue;
    const std::string lines = bytes_of(file, from, to);
    if (to == page.found.end()) page.found.set_end(from + lines.rfind('\n') + 1);  // a line may be half written
    if (!page.read(lines, from) || from == search.after()) return page.found;
  }
  if (struct stat mark = {}; ::stat((folder + kDroppedMark).c_str(), &mark) == 0)
    if (written_ns_of(mark) >= filter.since_ns() && std::cmp_greater(written_ns_of(mark), search.after()))
      page.found.set_dropped_until_ns(written_ns_of(mark));
  return page.found;
}

}  // namespace skein::entry
