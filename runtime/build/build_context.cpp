#include "runtime/build/build_context.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>

#include "runtime/build/dockerfile.h"
#include "runtime/build/file_copier.h"
#include "runtime/build/file_listing.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/tar_reader.h"

namespace skein::build {
namespace {

constexpr std::uint64_t kTarBlockBytes = 512;

// When the docker client adds a Dockerfile from elsewhere, its archive ends with the last byte of the last file.
Result<void> unpack_context(const ByteSource& archive, const std::string& folder) {
  auto writer = images::LayerWriter::over(folder, {.owner = images::Owner{}, .shown = "/", .confine = true});
  if (!writer) return writer.refusal();
  images::DecompressedStream plain{archive};
  std::uint64_t received = 0, padding = 0;
  images::TarReader reader{[&](char* into, std::size_t size) -> Result<std::size_t> {
    auto count = plain.read(into, size);
    if (count) received += *count;
    if (!count || *count > 0 || (received + padding) % kTarBlockBytes == 0) return count;
    const auto zeros = std::min<std::size_t>(size, kTarBlockBytes - (received + padding) % kTarBlockBytes);
    std::fill_n(into, zeros, '\0');
    padding += zeros;
    return zeros;
  }};
  for (std::uint64_t last_size = 0;;) {
    const auto entry = reader.next();
    if (!entry) return entry.refusal();
    if (*entry == nullptr) {
      const bool is_cut =
          padding > 0 && (last_size % kTarBlockBytes == 0 || received % kTarBlockBytes < last_size % kTarBlockBytes);
      return is_cut ? Result<void>{invalid("invalid archive: Truncated input file")} : writer->finish();
    }
    last_size = static_cast<std::uint64_t>(archive_entry_size(*entry));
    if (auto written = writer->write(*entry, reader); !written) return written;
  }
}

Result<void> remove_excluded(const std::string& root, const IgnoreRules& rules) {
  GlobMatcher matcher;
  std::size_t all_bytes = 0, kept_bytes = 0;
  const auto all = list_files(root, "/", {{}, matcher, all_bytes});
  if (!all) return all.refusal();
  auto kept = list_files(root, "/", {{&rules}, matcher, kept_bytes});
  if (!kept) return kept.refusal();
  for (auto file = all->rbegin(); file != all->rend(); ++file) {
    if (!kept->empty() && kept->back().name == file->name) {
      kept->pop_back();
      continue;
    }
    const UniqueFd above = open_in_root(root, "/" + folder_above(file->name), O_PATH | O_DIRECTORY);
    if (::unlinkat(above.get(), last_name_of(file->name).c_str(), S_ISDIR(file->info.st_mode) ? AT_REMOVEDIR : 0) != 0)
      return images::disk_fault("remove " + file->name, errno);
  }
  return {};
}

bool is_missing(const Result<std::string>& read) { return !read && read.refusal().code == Errc::not_found; }

}  // namespace

Result<BuildContext> BuildContext::unpack(const ByteSource& archive, std::string directory) {
  auto folder = ScratchFolder::make(std::move(directory));
  if (!folder) return folder.refusal();
  if (auto made = folder->add_folder("files"); !made) return made.refusal();
  BuildContext context{*std::move(folder)};
  if (auto written = unpack_context(archive, context.files_); !written) return written.refusal();
  return context;
}

Result<BuildContext> BuildContext::fetch(const std::string& remote, std::string directory, const GitRules& git) {
  if (!is_git_url(remote) && !is_http_url(remote))
    return invalid("remote must be a URL or the address of a Git repository");
  auto folder = ScratchFolder::make(std::move(directory));
  if (!folder) return folder.refusal();
  BuildContext context{*std::move(folder)};
  if (auto done = is_git_url(remote) ? context.clone(remote, git) : context.take_download(remote); !done)
    return done.refusal();
  return context;
}

Result<void> BuildContext::clone(const std::string& url, const GitRules& git) {
  const auto address = git_address(url);
  if (!address) return address.refusal();
  if (auto commit = clone_repository(*address, folder_.path(), git); !commit) return commit.refusal();
  files_ += resolve_in_root(files_, clean_path(address->folder));
  is_clone_ = true;
  return {};
}

Result<void> BuildContext::take_download(const std::string& url) {
  if (auto made = folder_.add_folder("files"); !made) return made.refusal();
  if (auto done = download(url, folder_.path(), "download"); !done) return done;
  const UniqueFd file = open_in_root(folder_.path(), "download", O_PATH);
  const auto is_packed = is_archive(folder_.path(), "download");
  if (!is_packed) return is_packed.refusal();
  if (*is_packed) {
    const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
    return bytes ? unpack_context(*bytes, files_) : bytes.refusal();
  }
  const UniqueFd top = open_in_root(folder_.path(), "/", O_PATH | O_DIRECTORY);
  if (::renameat(top.get(), "download", top.get(), "files/Dockerfile") == 0) return {};
  return images::disk_fault("rename the Dockerfile", errno);
}

Result<void> BuildContext::remove_ignored(const std::string& dockerfile) {
  const std::string own_name = dockerfile + ".dockerignore";
  const auto own = read_in_root(files_, own_name, kDockerfileBytesMax);
  const auto common = read_in_root(files_, ".dockerignore", kDockerfileBytesMax);
  const bool has_own = !is_missing(own);
  const Result<std::string>& text = has_own ? own : common;
  if (is_missing(text)) return {};
  const auto rules = text ? IgnoreRules::parse(*text) : text.refusal();
  if (!rules) return rules.refusal();
  if (has_own && common && !is_clone_)
    warning_ = "the docker client leaves out what .dockerignore excludes, although there is " + own_name;
  if (has_own || is_clone_) return remove_excluded(files_, *rules);
  GlobMatcher matcher;
  for (const std::string& name : {dockerfile, std::string{".dockerignore"}})
    if (rules->excludes(clean_path(name).substr(1), matcher)) remove_in_root(files_, name);
  return matcher.check();
}

Result<std::string> BuildContext::take_dockerfile(const std::string& name) {
  std::string path = name.empty() ? "Dockerfile" : name;
  if (path == "Dockerfile" && !open_in_root(files_, path, O_PATH) && open_in_root(files_, "dockerfile", O_PATH))
    path = "dockerfile";
  auto text = read_in_root(files_, path, kDockerfileBytesMax);
  if (is_missing(text)) return invalid("Cannot locate specified Dockerfile: " + path);
  if (auto removed = text ? remove_ignored(path) : Result<void>{}; !removed) return removed.refusal();
  return text;
}

}  // namespace skein::build
