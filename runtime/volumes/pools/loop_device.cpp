#include "runtime/volumes/pools/loop_device.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include "events/base/files.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr int kLoopTriesMax = 100;
constexpr std::chrono::milliseconds kLoopReleasePause{50};
constexpr unsigned kLoopBlockBytes = 4096;

// The path in sysfs depends on the mounts of whoever has attached the file, so the inode decides.
std::optional<LoopDevice> find_loop_device(const std::string& file) {
  struct stat wanted = {};
  if (::stat(file.c_str(), &wanted) != 0) return std::nullopt;
  const std::string ending = "/" + std::filesystem::path{file}.filename().string() + "\n";
  for (const std::string& name : names_in("/sys/block")) {
    if (!name.starts_with("loop") || !read_text("/sys/block/" + name + "/loop/backing_file").ends_with(ending))
      continue;
    LoopDevice device{"/dev/" + name, {}};
    device.fd.reset(::open(device.path.c_str(), O_RDONLY | O_CLOEXEC));
    loop_info64 info = {};
    if (device.fd && ::ioctl(device.fd.get(), LOOP_GET_STATUS64, &info) == 0 && info.lo_inode == wanted.st_ino &&
        info.lo_device == wanted.st_dev)
      return device;
  }
  return std::nullopt;
}

// Other programs may take a free device first. Without direct I/O the data would be cached twice; the kernel drops that
// flag where the file system lacks it.
Result<LoopDevice> new_loop_device(int file) {
  const UniqueFd control{::open("/dev/loop-control", O_RDWR | O_CLOEXEC)};
  if (!control) return cannot("get a loop device from /dev/loop-control");
  loop_config config = {};
  config.fd = static_cast<std::uint32_t>(file);
  config.block_size = kLoopBlockBytes;
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO;
  for (int tries = 0; tries < kLoopTriesMax; ++tries) {
    const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
    if (number < 0) break;
    LoopDevice device{"/dev/loop" + std::to_string(number), {}};
    device.fd.reset(::open(device.path.c_str(), O_RDWR | O_CLOEXEC));
    if (device.fd && ::ioctl(device.fd.get(), LOOP_CONFIGURE, &config) == 0) return device;
    if (errno != EBUSY && errno != ENXIO) return cannot("use the loop device " + device.path);
  }
  return cannot("get a free loop device");
}

}  // namespace

// A device that is being released is not found, but still has its lock.
Result<LoopDevice> attach_loop_device(const std::string& file, const Gate& gate) {
  const UniqueFd opened{::open(file.c_str(), O_RDWR | O_CLOEXEC)};
  if (!opened) return cannot("open " + file);
  for (int tries = 0; tries < kLoopTriesMax; ++tries) {
    if (std::optional<LoopDevice> device = find_loop_device(file)) return *std::move(device);
    if (::flock(opened.get(), LOCK_EX | LOCK_NB) == 0) return new_loop_device(opened.get());
    if (errno != EWOULDBLOCK) return cannot("lock " + file);
    if (!gate.wait_for(kLoopReleasePause)) break;
  }
  return Refusal{Errc::conflict, file + " is in use by a loop device that this daemon cannot open"};
}

Result<void> update_loop_size(const std::string& file) {
  const std::optional<LoopDevice> device = find_loop_device(file);
  if (!device) return Refusal{Errc::fault, "cannot find the loop device of " + file};
  if (::ioctl(device->fd.get(), LOOP_SET_CAPACITY, 0) != 0) return cannot("enlarge " + device->path);
  return {};
}

}  // namespace skein::pools
