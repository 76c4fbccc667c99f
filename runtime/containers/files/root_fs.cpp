#include "runtime/containers/files/root_fs.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <iterator>
#include <memory>

#include "runtime/containers/files/overlay_redirects.h"
#include "runtime/containers/processes/mount_namespace.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
constexpr int kLinksMax = 255;
// At "..", openat2 answers EAGAIN if anything on this machine was renamed or mounted meanwhile.
constexpr int kOpenTriesMax = 1000;

Refusal fault(const std::string& what, int error) { return {Errc::fault, what + ": " + ::strerror(error)}; }

// The directory a thread works in is shared by all threads unless it asks for its own.
bool own_working_directory() {
  static thread_local const bool own = ::unshare(CLONE_FS) == 0;
  return own;
}

Result<void> make_dir(const std::string& path, mode_t mode) {
  if (::mkdir(path.c_str(), mode) == 0 || errno == EEXIST) return {};
  return fault("cannot create " + path, errno);
}

// "2:1:0": the top first.
std::string names_of_links(std::size_t layers) {
  std::string names;
  while (layers-- > 0) names += (names.empty() ? "" : ":") + std::to_string(layers);
  return names;
}

Result<std::size_t> count_links(const std::string& dir) {
  std::error_code error;
  const fs::directory_iterator links{dir + "/lower", error};
  if (error) return Refusal{Errc::fault, "cannot read " + dir + "/lower: " + error.message()};
  return static_cast<std::size_t>(std::distance(begin(links), end(links)));
}

Result<void> mount_links(const std::string& dir, std::size_t layers, bool is_new = false) {
  const std::string names = names_of_links(layers);
  const auto lower = dir + "/lower";  // from there the names are short: a mount's options must fit into a page
  if (!own_working_directory() || ::chdir(lower.c_str()) != 0) return fault("cannot enter " + lower, errno);
  const bool is_plain = is_new || !are_redirects_default() || !has_redirects(dir + "/upper");
  const auto options =
      "lowerdir=" + names + ",upperdir=../upper,workdir=../work," + (is_plain ? kPlainOverlay : "index=off");
  const int mounted = ::mount("overlay", "../merged", "overlay", 0, options.c_str());
  const int error = errno;
  if (::chdir("/") != 0 || mounted == 0) return {};
  Refusal refusal = fault("cannot mount the root file system " + dir + "/merged", error);
  if (error == EINVAL)
    refusal.text += "; the data root needs a file system that supports overlayfs, such as ext4, XFS or btrfs";
  return refusal;
}

}  // namespace

Result<void> link_layers(const std::string& dir, const std::vector<std::string>& layers) {
  for (std::size_t n = 0; n < layers.size(); ++n) {
    const auto link = dir + "/lower/" + std::to_string(n);
    if (link_at(AT_FDCWD, link) == layers[n]) continue;
    ::unlink(link.c_str());
    if (::symlink(layers[n].c_str(), link.c_str()) != 0) return fault("cannot link layer " + layers[n], errno);
  }
  return layers.empty() ? make_dir(dir + "/lower/0", 0755) : Result<void>{};  // overlayfs needs a lower directory
}

Result<void> mount_root(const std::string& dir, const std::vector<std::string>& layers) {
  const bool is_new = ::access((dir + "/upper").c_str(), F_OK) != 0 && errno == ENOENT;
  for (const char* name : {"/lower", "/work", "/upper", "/merged"}) {
    const mode_t mode = std::string_view{name} == "/work" ? 0700 : 0755;
    if (auto made = make_dir(dir + name, mode); !made) return made;
  }
  if (auto linked = link_layers(dir, layers); !linked) return linked;
  return mount_links(dir, std::max(layers.size(), std::size_t{1}), is_new);
}

Result<void> remount_root(const std::string& dir) {
  if (is_mount_point(dir + "/merged")) return {};
  const auto layers = count_links(dir);
  return layers ? mount_links(dir, *layers) : layers.refusal();
}

// overlayfs wants two directories at least.
Result<void> mount_layers(const std::string& dir, bool with_changes) {
  const auto layers = count_links(dir);
  if (!layers) return layers.refusal();
  const std::string lower = dir + "/lower";
  if (::chdir(lower.c_str()) != 0) return fault("cannot enter " + lower, errno);
  const std::string options = "lowerdir=" + std::string{with_changes ? "../upper:" : ""} + names_of_links(*layers);
  const bool is_one = *layers == 1 && !with_changes;
  const int mounted = is_one ? ::mount("0", "../merged", nullptr, MS_BIND, nullptr)
                             : ::mount("overlay", "../merged", "overlay", MS_RDONLY, options.c_str());
  const int error = errno;
  if (::chdir("/") != 0 || mounted == 0) return {};
  return fault("cannot mount the layers of " + dir, error);
}

void unmount_root(const std::string& dir) { ::umount2((dir + "/merged").c_str(), MNT_DETACH | UMOUNT_NOFOLLOW); }

UniqueFd open_in_root(const std::string& root, const std::string& path, int flags) {
  UniqueFd top{::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  if (!top) return {};
  struct open_how how = {};
  how.flags = static_cast<std::uint64_t>(flags | O_CLOEXEC);
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  for (int tries = 1;; ++tries) {
    const long fd = ::syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof how);
    if (fd >= 0 || errno != EAGAIN || tries == kOpenTriesMax) return UniqueFd{static_cast<int>(fd)};
  }
}

std::optional<std::string> read_in_root(const std::string& root, const std::string& path) {
  auto text = read_in_root(root, path, kFileBytesMax);
  return text ? std::optional{std::move(*text)} : std::nullopt;
}

// Looked at before it is opened for reading: to open a device can have effects of its own.
Result<std::string> read_in_root(const std::string& root, const std::string& path, std::size_t bytes_max) {
  const Refusal missing{Errc::not_found, path + ": no such file"};
  const Refusal too_large{Errc::invalid, path + " is too large: the limit is " + std::to_string(bytes_max) + " bytes"};
  const auto found = open_in_root(root, path, O_PATH);
  struct stat info = {};
  if (!found || ::fstat(found.get(), &info) != 0 || !S_ISREG(info.st_mode)) return missing;
  if (static_cast<std::size_t>(info.st_size) > bytes_max) return too_large;
  const UniqueFd file{
      ::open(("/proc/self/fd/" + std::to_string(found.get())).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!file) return missing;
  std::string text;
  std::array<char, 4096> block;
  for (ssize_t n = 0; (n = ::read(file.get(), block.data(), block.size())) > 0;) {
    text.append(block.data(), static_cast<std::size_t>(n));
    if (text.size() > bytes_max) return too_large;  // it grows
  }
  return text;
}

void remove_in_root(const std::string& root, const std::string& path) {
  const fs::path whole = fs::path{"/"} / path;
  if (const UniqueFd folder = open_in_root(root, whole.parent_path(), O_PATH | O_DIRECTORY))
    ::unlinkat(folder.get(), whole.filename().c_str(), 0);
}

std::string link_at(int folder, const std::string& name) {
  std::array<char, PATH_MAX> text{};
  const auto size = ::readlinkat(folder, name.c_str(), text.data(), text.size());
  return size > 0 ? std::string{text.data(), static_cast<std::size_t>(size)} : std::string{};
}

std::string resolve_in_root(const std::string& root, const std::string& path) {
  const fs::path typed{path};
  std::deque<fs::path> ahead{typed.begin(), typed.end()};
  fs::path done{"/"};
  for (int links = 0; !ahead.empty() && links < kLinksMax;) {
    const fs::path part = ahead.front();
    ahead.pop_front();
    if (part.empty() || part == "." || part == "/") continue;
    if (part == "..") {
      done = done.parent_path();
      continue;
    }
    const auto here = open_in_root(root, done / part, O_PATH | O_NOFOLLOW);
    const fs::path target{here ? link_at(here.get(), "") : std::string{}};
    if (target.empty()) {
      done /= part;
      continue;
    }
    ++links;
    if (target.is_absolute()) done = "/";
    ahead.insert(ahead.begin(), target.begin(), target.end());
  }
  return done;
}

bool is_opaque_folder(int folder) {
  char value = 0;
  return ::fgetxattr(folder, "trusted.overlay.opaque", &value, 1) == 1 && value == 'y';
}

bool visit_names(int folder, const std::function<bool(const std::string&)>& visit) {
  const int own = ::openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const auto close_entries = [](DIR* open) { ::closedir(open); };
  const std::unique_ptr<DIR, decltype(close_entries)> entries{own < 0 ? nullptr : ::fdopendir(own)};
  if (!entries) return false;
  for (;;) {
    errno = 0;
    const struct dirent* each = ::readdir(entries.get());
    if (each == nullptr) return errno == 0;
    const std::string name = each->d_name;
    if (name != "." && name != ".." && !visit(name)) return false;
  }
}

Result<void> make_dirs_in_root(const std::string& root, const std::string& path, uid_t uid, gid_t gid) {
  std::string at = "/";
  for (const auto& part : fs::path{path}.relative_path()) {
    const auto parent = open_in_root(root, at, O_PATH | O_DIRECTORY);
    if (!parent) return fault("mkdir " + at, errno);
    at = fs::path{at} / part;
    if (open_in_root(root, at, O_PATH | O_DIRECTORY)) continue;
    if (::mkdirat(parent.get(), part.c_str(), 0755) != 0) return fault("mkdir " + path, errno);
    if (::fchownat(parent.get(), part.c_str(), uid, gid, AT_SYMLINK_NOFOLLOW) != 0)
      return fault("chown " + path, errno);
  }
  return {};
}

}  // namespace skein
