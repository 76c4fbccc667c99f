#include "runtime/containers/files/volume_mount.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <iterator>
#include <memory>
#include <sstream>
#include <string_view>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/files/volume_file.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

struct Word {
  std::string_view name;
  unsigned long set, clear;
};

constexpr std::array<Word, 27> kWords{{{"defaults", 0, 0},
                                       {"ro", MS_RDONLY, 0},
                                       {"rw", 0, MS_RDONLY},
                                       {"suid", 0, MS_NOSUID},
                                       {"nosuid", MS_NOSUID, 0},
                                       {"dev", 0, MS_NODEV},
                                       {"nodev", MS_NODEV, 0},
                                       {"exec", 0, MS_NOEXEC},
                                       {"noexec", MS_NOEXEC, 0},
                                       {"sync", MS_SYNCHRONOUS, 0},
                                       {"async", 0, MS_SYNCHRONOUS},
                                       {"dirsync", MS_DIRSYNC, 0},
                                       {"atime", 0, MS_NOATIME},
                                       {"noatime", MS_NOATIME, 0},
                                       {"diratime", 0, MS_NODIRATIME},
                                       {"nodiratime", MS_NODIRATIME, 0},
                                       {"relatime", MS_RELATIME, 0},
                                       {"norelatime", 0, MS_RELATIME},
                                       {"strictatime", MS_STRICTATIME, 0},
                                       {"nostrictatime", 0, MS_STRICTATIME},
                                       {"mand", MS_MANDLOCK, 0},
                                       {"nomand", 0, MS_MANDLOCK},
                                       {"bind", MS_BIND, 0},
                                       {"rbind", MS_BIND | MS_REC, 0},
                                       {"_netdev", 0, 0},
                                       {"nofail", 0, 0},
                                       {"auto", 0, 0}}};
constexpr std::array<Word, 8> kPropagations{{{"private", MS_PRIVATE, 0},
                                             {"rprivate", MS_PRIVATE | MS_REC, 0},
                                             {"shared", MS_SHARED, 0},
                                             {"rshared", MS_SHARED | MS_REC, 0},
                                             {"slave", MS_SLAVE, 0},
                                             {"rslave", MS_SLAVE | MS_REC, 0},
                                             {"unbindable", MS_UNBINDABLE, 0},
                                             {"runbindable", MS_UNBINDABLE | MS_REC, 0}}};

template <std::size_t N>
const Word* find(const std::array<Word, N>& words, std::string_view name) {
  for (const Word& word : words)
    if (word.name == name) return &word;
  return nullptr;
}

std::string value_of(const VolumeOptions& options, const char* key) {
  const auto found = options.find(key);
  return found == options.end() ? std::string{} : found->second;
}

Result<std::string> address_of(const std::string& host) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error != 0)
    return Refusal{Errc::fault,
                   "error resolving passed in network volume address: lookup " + host + ": " + ::gai_strerror(error)};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{found, ::freeaddrinfo};
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return std::string{text.data()};
}

// The kernel does not resolve names, so the address replaces the host in addr=, or, without addr=, in //host/share.
Result<void> resolve(const std::string& type, std::string& device, std::string& data) {
  if (type != "nfs" && type != "nfs4" && type != "cifs") return {};
  const bool given = data.starts_with("addr=") || data.find(",addr=") != std::string::npos;
  if (!given && (type != "cifs" || !device.starts_with("//"))) return {};
  std::string& text = given ? data : device;
  const auto begin = !given ? 2 : data.starts_with("addr=") ? 5 : data.find(",addr=") + 6;
  const auto end = std::min(text.find(given ? ',' : '/', begin), text.size());
  const auto address = address_of(text.substr(begin, end - begin));
  if (!address) return address.refusal();
  text.replace(begin, end - begin, *address);
  return {};
}

// Unmounting a shared bind would also unmount what is mounted below its source.
void unmount_without_source(const std::string& target, const MountWords& words) {
  if ((words.flags & MS_BIND) != 0) (void)::mount(nullptr, target.c_str(), nullptr, MS_REC | MS_SLAVE, nullptr);
  ::umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
}

// Returns errno; 0: it is mounted.
int mount_by_kernel(const std::string& type, const std::string& device, const MountWords& words,
                    const std::string& target) {
  constexpr unsigned long kReadOnlyBind = MS_BIND | MS_RDONLY;
  if (::mount(device.c_str(), target.c_str(), type.c_str(), words.flags, words.data.c_str()) != 0) return errno;
  // A recursive bind is rslave by default, so that an unmount does not propagate to its source.
  const bool is_tree = (words.flags & MS_REC) != 0;
  const unsigned long propagation = words.propagation == 0 && is_tree ? MS_REC | MS_SLAVE : words.propagation;
  bool done = propagation == 0 || ::mount(nullptr, target.c_str(), nullptr, propagation, nullptr) == 0;
  if (done && (words.flags & kReadOnlyBind) == kReadOnlyBind)
    done = ::mount(nullptr, target.c_str(), nullptr, words.flags | MS_REMOUNT, nullptr) == 0;
  if (done) return 0;
  const int error = errno;
  unmount_without_source(target, words);
  return error;
}

// Errors after which mount(8) may succeed by running a helper program; all others are final.
bool may_need_program(int error) {
  return error == EINVAL || error == ENODEV || error == ENOTBLK || error == ENOENT || error == EPROTONOSUPPORT;
}

// Escapes blanks, which separate fields in fstab(5).
std::string field(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == ' ' || c == '\t' || c == '\n' || c == '\\') {
      constexpr std::string_view kDigits = "01234567";
      const auto code = static_cast<unsigned char>(c);
      out += {'\\', kDigits[code >> 6U], kDigits[(code >> 3U) & 7U], kDigits[code & 7U]};
    } else {
      out += c;
    }
  }
  return out;
}

std::string credentials_text(const std::string& path) {
  std::string text = read_text(path);
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

Result<void> mount_by_program(const VolumeOptions& options, const std::string& target, const std::string& folder) {
  const std::string table = folder + "/mount.fstab", log = folder + "/mount.log";
  const std::string typed = value_of(options, "o");
  const std::string line = field(value_of(options, "device")) + " " + field(target) + " " +
                           field(value_of(options, "type")) + " " + (typed.empty() ? "defaults" : field(typed)) +
                           " 0 0\n";
  ::unlink(table.c_str());
  ::unlink(log.c_str());
  UniqueFd file{::open(table.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file || ::write(file.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size()))
    return Refusal{Errc::fault, "cannot write " + table + ": " + ::strerror(errno)};
  file.reset();
  ProcessSpec mount;
  mount.argv = {find_program("mount"), "-T", table, "--", target};
  mount.output_path = log;
  const auto code = run(mount);
  ::unlink(table.c_str());
  if (!code) return code.refusal();
  return *code == 0 ? Result<void>{} : Refusal{Errc::fault, credentials_text(log)};
}

constexpr int kFilesLookedAtMax = 128;

// Also false if it has more files than are left, or cannot be read.
bool is_without_mounts(int parent, const std::string& name, int& files_left) {
  struct statx info = {};
  constexpr int kFlags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
  if (--files_left < 0 || ::statx(parent, name.c_str(), kFlags, STATX_TYPE, &info) != 0 ||
      (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
    return false;
  if (!S_ISDIR(info.stx_mode)) return parent != AT_FDCWD;  // the volume's own folder may be a link
  const UniqueFd folder{::openat(parent, name.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  return folder && visit_names(folder.get(), [&](const std::string& entry) {
           return is_without_mounts(folder.get(), entry, files_left);
         });
}

}  // namespace

MountWords mount_words(const std::string& typed) {
  MountWords out;
  std::istringstream words{typed};
  for (std::string each; std::getline(words, each, ',');) {
    if (const Word* word = find(kWords, each)) {
      out.flags = (out.flags & ~word->clear) | word->set;
    } else if (const Word* propagation = find(kPropagations, each)) {
      out.propagation = propagation->set;
    } else if (!each.empty()) {
      out.data += (out.data.empty() ? "" : ",") + each;
    }
  }
  return out;
}

Result<void> mount_volume(const VolumeOptions& options, const std::string& target, const std::string& folder) {
  const std::string type = value_of(options, "type");
  std::string device = value_of(options, "device");
  MountWords words = mount_words(value_of(options, "o"));
  if (auto resolved = resolve(type, device, words.data); !resolved) return resolved;
  const int error = mount_by_kernel(type, device, words, target);
  if (error == 0) return {};
  if (may_need_program(error)) return mount_by_program(options, target, folder);
  return Refusal{Errc::fault, "mount " + device + ":" + target + ": " + ::strerror(error)};
}

// Looking at a few files is quicker than reading the table of mounts, which grows with the containers.
Result<void> check_no_mounts(const std::string& folder) {
  if (int files_left = kFilesLookedAtMax; is_without_mounts(AT_FDCWD, folder, files_left)) return {};
  const auto points = is_mount_point(folder) ? std::vector{folder} : mounts_inside(folder);
  if (!points) return points.refusal();
  if (points->empty()) return {};
  return Refusal{Errc::conflict, "a file system is mounted on " + points->front()};
}

void unmount_volume(const VolumeOptions& options, const std::string& target) {
  unmount_without_source(target, mount_words(value_of(options, "o")));
}

void unmount_own_volume(const std::string& folder) {
  if (!is_mount_point(folder + "/_data")) return;
  if (const auto volume = read_volume_file(folder); volume && !volume->options.empty())
    unmount_volume(volume->options, folder + "/_data");
}

}  // namespace skein
