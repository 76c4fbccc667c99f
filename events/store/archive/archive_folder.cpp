#include "events/store/archive/archive_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "events/base/text_encoding.h"
#include "events/store/disk_file.h"
#include "events/store/history_piece.h"

namespace skein {
namespace {

constexpr std::string_view kArchiveSuffix = ".archive";
constexpr std::size_t kIndexDigits = 20;
constexpr std::size_t kDigestBytesInName = 8;
constexpr std::size_t kArchiveFilesMax = 1'000'000;

Refusal archive_fault(const char* doing, const std::string& path, int error) {
  return {Errc::fault, std::string{"cannot "} + doing + " " + path + ": " + std::generic_category().message(error)};
}

std::string padded_index(LogIndex index) {
  const std::string digits = std::to_string(index.value());
  return std::string(kIndexDigits - digits.size(), '0') + digits;
}

// With the digest, the file of a restored backup that has other records does not replace this one.
std::string archive_name(const LogPosition& last, std::uint64_t count) {
  return padded_index(LogIndex{last.index.value() - count + 1}) + "-" +
         hex(std::string_view{last.digest}.substr(0, kDigestBytesInName)) + std::string{kArchiveSuffix};
}

// O_NONBLOCK: opening a named pipe must not wait.
Result<std::string> read_start_of(const std::string& path, std::uint64_t bytes_max) {
  const Result<DiskFile> file = DiskFile::open(path, O_RDONLY | O_NONBLOCK);
  if (!file) return file.refusal();
  const Result<std::uint64_t> size = file->size();
  if (!size) return size.refusal();
  if (*size > kLogArchiveFileBytesMax) return Refusal{Errc::fault, path + " is larger than 4 GiB"};
  std::string bytes(std::min(*size, bytes_max), '\0');
  if (Result<void> read = file->read_at(0, bytes); !read) return read.refusal();
  return bytes;
}

template <class T>
Result<T> with_path(const std::string& path, Result<T> result) {
  if (result) return result;
  return Refusal{result.refusal().code, "cannot use " + path + ": " + result.refusal().text};
}

Result<std::string> open_cluster_folder(const LogArchiveLocation& place) {
  std::string folder = place.folder + "/" + place.cluster_id;
  struct stat facts {};
  if (::stat(place.folder.c_str(), &facts) != 0) return archive_fault("find the archive", place.folder, errno);
  if (::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST) return archive_fault("create", folder, errno);
  if (::lstat(folder.c_str(), &facts) != 0) return archive_fault("find", folder, errno);
  if (!S_ISDIR(facts.st_mode)) return archive_fault("write to", folder, ENOTDIR);
  if (Result<void> synced = flush_folder_of(folder); !synced) return synced.refusal();
  return folder;
}

// Whoever wrote the file may have ended before it had flushed the folder.
Result<Digests> confirm_archived(const std::string& path, const LogArchiveHeader& wanted) {
  Result<DiskFile> file = DiskFile::open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW);
  if (!file) return file.refusal();
  if (Result<void> synced = file->sync(); !synced) return synced.refusal();
  if (Result<void> synced = flush_folder_of(path); !synced) return synced.refusal();
  Result<LogArchiveContent> content = read_log_archive(path, {}, 0);
  if (!content) return content.refusal();
  const LogArchiveHeader& has = content->header;
  if (has.before != wanted.before || has.last != wanted.last || has.tree != wanted.tree ||
      has.cluster_id != wanted.cluster_id)
    return Refusal{Errc::fault, path + " has other records than its name says"};
  return std::move(content->leaves);
}

Result<std::string> encode_archived(const EventLog& log, const LogArchiveHeader& header, std::string_view state) {
  LogArchiveEncoder encoder{header, state};
  const auto add = [&encoder](const Record& record) { encoder.add(record); };
  if (Result<void> read = each_record(log, header.before.index, header.last.index, add); !read) return read.refusal();
  return std::move(encoder).finish();
}

Result<void> write_archived(const std::string& temporary, const std::string& path, std::string_view bytes) {
  Result<DiskFile> file = DiskFile::open(temporary, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return file.refusal();
  Result<void> written = file->write_at(0, bytes);
  if (written) written = file->sync();
  if (written && std::rename(temporary.c_str(), path.c_str()) != 0) written = archive_fault("create", path, errno);
  if (!written) ::unlink(temporary.c_str());
  return written;
}

}  // namespace

Result<Digests> archive_records(const EventLog& log, const LogArchiveLocation& place, const RootHasher& tree,
                                std::uint64_t count, const ArchivedState& state) {
  const Result<LogPosition> before = position_in(log, LogIndex{tree.size()});
  const Result<LogPosition> last = position_in(log, LogIndex{tree.size() + count});
  if (!before || !last) return (before ? last : before).refusal();
  const Result<std::string> folder = open_cluster_folder(place);
  if (!folder) return folder.refusal();
  const LogArchiveHeader header{place.cluster_id, *before, *last, tree};
  const std::string path = *folder + "/" + archive_name(*last, count), temporary = *folder + "/." + place.writer;
  ::unlink(temporary.c_str());  // left by a crash
  if (auto there = confirm_archived(path, header); there || there.refusal().code == Errc::unimplemented) return there;
  const bool follows = tree.size() >= count && read_log_archive_header(*folder + "/" + archive_name(*before, count));
  const Result<std::string> state_before = state(follows);
  if (!state_before) return state_before.refusal();
  const Result<std::string> bytes = encode_archived(log, header, *state_before);
  if (!bytes) return bytes.refusal();
  if (Result<void> written = write_archived(temporary, path, *bytes); !written) return written.refusal();
  return confirm_archived(path, header);
}

Result<std::vector<std::string>> log_archive_paths(const std::string& folder, const std::string& prefix) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator file{folder, error}, end; !error && file != end; file.increment(error)) {
    const std::string name = file->path().filename();
    if (name.starts_with(prefix) && name.ends_with(kArchiveSuffix)) paths.push_back(file->path());
    if (paths.size() > kArchiveFilesMax) return Refusal{Errc::fault, folder + " has more than a million files"};
  }
  if (error) return archive_fault("read", folder, error.value());
  std::ranges::sort(paths);
  return paths;
}

Result<LogArchiveHeader> read_log_archive_header(const std::string& path) {
  const Result<std::string> bytes = read_start_of(path, kLogArchiveHeaderBytesMax);
  return bytes ? with_path(path, decode_log_archive_header(*bytes)) : bytes.refusal();
}

Result<LogArchiveContent> read_log_archive(const std::string& path, LogIndex from, std::uint64_t count) {
  const Result<std::string> bytes = read_start_of(path, kLogArchiveFileBytesMax);
  return bytes ? with_path(path, decode_log_archive(*bytes, from, count)) : bytes.refusal();
}

Result<Digests> archived_leaves(const LogArchiveLocation& place, LogIndex first, const Digest& root) {
  const std::string folder = place.folder + "/" + place.cluster_id;
  const Result<std::vector<std::string>> paths = log_archive_paths(folder, padded_index(first));
  if (!paths) return Refusal{Errc::not_found, paths.refusal().text};
  Refusal why{Errc::not_found, "record " + std::to_string(first.value()) + " is not in " + folder};
  for (const std::string& path : *paths) {
    Result<LogArchiveContent> content = read_log_archive(path, {}, 0);
    if (content && root_over(content->leaves) == root) return std::move(content->leaves);
    why.text = content ? path + " has other records than the log had" : content.refusal().text;
  }
  return why;
}

}  // namespace skein
