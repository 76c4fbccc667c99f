#include "runtime/swarm/disk_watch.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <system_error>
#include <utility>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kProbeEvery{1};
constexpr int kFlushEvery = 10;  // probes; only a flush reaches the device
constexpr int kHangsAfter = 5;   // periods of kProbeEvery
constexpr std::uint64_t kFreeBytesMin = std::uint64_t{64} << 20;
constexpr std::uint64_t kFreePartMin = 50;  // of a small disk: a fiftieth
constexpr std::uint64_t kFreeInodesMin = 100;

constexpr const char* kDiskIsFull = "no space left on the disk of the data root";
constexpr const char* kDiskHangs = "the disk of the data root does not respond";

// Returns what is wrong; empty: nothing.
std::string probe_disk(const std::string& root, bool flush, bool was_full) {
  struct statvfs disk = {};
  if (::statvfs(root.c_str(), &disk) == 0 && is_disk_full(disk, was_full)) return kDiskIsFull;
  const UniqueFd file{::open((root + "/disk-probe").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  if (file && ::pwrite(file.get(), "\n", 1, 0) == 1 && (!flush || ::fdatasync(file.get()) == 0)) return {};
  const int error = errno;
  if (error == ENOSPC || error == EDQUOT) return kDiskIsFull;
  if (error == EMFILE || error == ENFILE || error == ENOMEM) return {};  // says nothing about the disk
  return "the disk of the data root cannot be written: " + std::generic_category().message(error);
}

}  // namespace

// What users other than root can have counts, as in df(1): programs in containers are such users.
bool is_disk_full(const struct statvfs& disk, bool was_full) {
  const std::uint64_t factor = was_full ? 2 : 1;
  const std::uint64_t bytes_min = std::min<std::uint64_t>(kFreeBytesMin, disk.f_blocks * disk.f_frsize / kFreePartMin);
  const bool counts_inodes = disk.f_files > 0;
  return disk.f_bavail * disk.f_frsize < factor * bytes_min ||
         (counts_inodes && disk.f_favail < factor * kFreeInodesMin);
}

struct DiskWatch::Shared {
  void probe(const std::string& root);
  void judge(const Changed& changed);

  std::mutex mutex;  // guards the rest
  std::condition_variable wake;
  bool ending = false;
  int periods = 0;    // since the last probe ended; counted, so that a stopped process does not blame the disk
  std::string found;  // by the last probe
  std::string trouble;
};

void DiskWatch::Shared::probe(const std::string& root) {
  std::unique_lock lock{mutex};
  for (int count = 1; !ending; count = (count + 1) % kFlushEvery) {
    const bool was_full = found == kDiskIsFull, flush = count == 0 || !trouble.empty();
    lock.unlock();
    std::string now = probe_disk(root, flush, was_full);
    lock.lock();
    found = std::move(now);
    periods = 0;
    if (found != trouble) wake.notify_all();
    wake.wait_for(lock, kProbeEvery, [this] { return ending; });
  }
}

void DiskWatch::Shared::judge(const Changed& changed) {
  std::unique_lock lock{mutex};
  const auto verdict = [this] { return periods > kHangsAfter ? std::string{kDiskHangs} : found; };
  while (!ending) {
    if (!wake.wait_for(lock, kProbeEvery, [&] { return ending || verdict() != trouble; }))
      periods = std::min(periods, kHangsAfter) + 1;
    const std::string now = verdict();
    if (ending || now == trouble) continue;
    trouble = now;
    lock.unlock();
    changed(now);  // first: the daemon's own log may be on that disk
    if (now.empty())
      spdlog::info("disk: usable again, this node takes new tasks");
    else
      spdlog::error("disk: this node takes no new tasks reason={:?}", now);
    lock.lock();
  }
}

DiskWatch::DiskWatch(std::string data_root, Changed changed)
    : shared_{std::make_shared<Shared>()}, judge_{[this, changed = std::move(changed)] { shared_->judge(changed); }} {
  std::thread{[shared = shared_, root = std::move(data_root)] { shared->probe(root); }}.detach();
}

DiskWatch::~DiskWatch() {
  {
    const std::lock_guard lock{shared_->mutex};
    shared_->ending = true;
  }
  shared_->wake.notify_all();
  judge_.join();
}

}  // namespace skein
