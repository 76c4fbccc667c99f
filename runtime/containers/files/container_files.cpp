#include "runtime/containers/files/container_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <filesystem>

#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/tar_reader.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

// Why a path could not be opened: errno says it.
Refusal not_there(const std::string& path) {
  if (errno == ENOTDIR) return {Errc::invalid, path + ": not a directory"};
  return {Errc::not_found, "Could not find the file " + path + " in container"};
}

// Refuses with Docker's text for each of the two reasons.
Result<void> check_writable(const std::string& root, const UniqueFd& folder) {
  struct statvfs info = {};
  if (::fstatvfs(folder.get(), &info) != 0 || (info.f_flag & ST_RDONLY) == 0) return {};
  const auto mount_of = [](int fd) {
    struct statx found = {};
    return ::statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &found) == 0 ? found.stx_mnt_id : 0;
  };
  const auto top = open_in_root(root, "/", O_PATH);
  const bool volume = mount_of(top.get()) != mount_of(folder.get());
  return Refusal{Errc::invalid, volume ? "mounted volume is marked read-only" : "container rootfs is marked read-only"};
}

}  // namespace

std::string name_in_archive(const std::string& path) {
  const fs::path typed{path};
  if (typed.filename() == ".") return ".";
  const auto whole = (fs::path{"/"} / typed / "").lexically_normal().parent_path();
  if (whole.has_relative_path()) return whole.filename().string();
  return path.find_first_not_of('/') == std::string::npos ? "/" : ".";
}

Result<PathStat> stat_path(const std::string& root, const std::string& path) {
  const auto fd = open_in_root(root, path, O_PATH | O_NOFOLLOW);
  struct stat info = {};
  if (!fd || ::fstat(fd.get(), &info) != 0) return not_there(path);
  PathStat out{name_in_archive(path),
               static_cast<std::uint64_t>(info.st_size),
               info.st_mode,
               {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec},
               {}};
  if (S_ISLNK(info.st_mode)) out.link_target = resolve_in_root(root, path);
  return out;
}

Result<void> read_files(const std::string& root, const std::string& path, const ArchivePacker::Sink& sink,
                        const std::function<Result<void>()>& check) {
  const auto name = name_in_archive(path);
  const auto typed = fs::path{path}.filename();
  // "b/" and "b/." refer to the directory, even through symbolic links; "b" refers to the link itself.
  const bool folder_itself = typed.empty() || typed == "." || typed == "..";
  const auto above = (fs::path{"/"} / path).lexically_normal().parent_path();
  const auto folder = open_in_root(root, folder_itself ? path : above.string(), O_RDONLY | O_DIRECTORY);
  if (!folder) return not_there(path);
  ArchivePacker packer{sink, {.keeps_links = true}};
  if (auto added = packer.add(folder.get(), folder_itself ? "." : name, name); !added) return added;
  if (auto whole = check ? check() : Result<void>{}; !whole) return whole;
  return packer.finish();
}

Result<void> write_files(const std::string& root, const std::string& path, const ByteSource& archive,
                         images::OverRules rules) {
  const auto folder = open_in_root(root, path, O_RDONLY | O_DIRECTORY);
  if (!folder && errno == ENOTDIR) return Refusal{Errc::invalid, "extraction point is not a directory"};
  if (!folder) return not_there(path);
  if (auto writable = check_writable(root, folder); !writable) return writable;
  rules.shown = resolve_in_root(root, path);
  auto writer = images::LayerWriter::over("/proc/self/fd/" + std::to_string(folder.get()), std::move(rules));
  if (!writer) return writer.refusal();
  images::DecompressedStream plain{archive};
  images::TarReader reader{plain.source()};
  while (true) {
    const auto entry = reader.next();
    if (!entry) return entry.refusal();
    if (*entry == nullptr) return writer->finish();
    if (auto written = writer->write(*entry, reader); !written) return written;
  }
}

}  // namespace skein
