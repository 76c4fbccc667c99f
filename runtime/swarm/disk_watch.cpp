#include "runtime/swarm/disk_watch.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <system_error>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "events/domain/problems.h"

namespace skein {
namespace {

constexpr std::int64_t kProbeEveryMs = 1000;
constexpr std::chrono::seconds kLastProbeTime{1};  // that the destructor waits
constexpr int kFlushEvery = 10;                    // probes; only a flush reaches the device
constexpr int kHangsAfter = 5;                     // periods of kProbeEveryMs
constexpr std::uint64_t kFreeBytesMin = std::uint64_t{64} << 20;
constexpr std::uint64_t kFreePartMin = 50;  // of a small disk: a fiftieth
constexpr std::uint64_t kFreeInodesMin = 100;
constexpr std::uint64_t kLowDiskBytes = std::uint64_t{5} << 30;

constexpr const char* kDiskIsFull = "no space left on the disk of the data root";
constexpr const char* kDiskHangs = "the disk of the data root does not respond";

// Coarse, because each change of the words is sent to the leader.
std::string time_left_words(std::chrono::seconds left) {
  if (left <= std::chrono::hours{1}) return "within an hour";
  if (left <= std::chrono::days{1}) return "within a day";
  return "within " + std::to_string(std::chrono::ceil<std::chrono::days>(left).count()) + " days";
}

// exhausted: the disk is full.
Result<void> probe_disk(const std::string& root, bool flush, bool was_full) {
  struct statvfs disk = {};
  if (::statvfs(root.c_str(), &disk) == 0 && is_disk_full(disk, was_full)) return Refusal{Errc::exhausted, kDiskIsFull};
  const UniqueFd file{::open((root + "/disk-probe").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  if (file && ::pwrite(file.get(), "\n", 1, 0) == 1 && (!flush || ::fdatasync(file.get()) == 0)) return {};
  const int error = errno;
  if (error == ENOSPC || error == EDQUOT) return Refusal{Errc::exhausted, kDiskIsFull};
  if (is_shortage(error)) return {};
  return Refusal{Errc::fault, "the disk of the data root cannot be written: " + std::generic_category().message(error)};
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

bool is_disk_low(const struct statvfs& disk, bool was_low) {
  const std::uint64_t fifths = was_low ? 6 : 5;
  const std::uint64_t bytes_min = std::min<std::uint64_t>(kLowDiskBytes, disk.f_blocks * disk.f_frsize / 10);
  return disk.f_bavail * disk.f_frsize < bytes_min / 5 * fifths || disk.f_favail < disk.f_files / 100 * fifths;
}

DiskWatch::DiskWatch(std::string data_root, Changed changed, ProblemsChanged problems_changed)
    : root_{std::move(data_root)}, changed_{std::move(changed)}, problems_changed_{std::move(problems_changed)} {
  loop_->post([this] {
    probe();
    count_period();
  });
}

// A thread that hangs in the kernel cannot be joined. Its pool is then left allocated, so that the daemon can still
// leave its swarm or exit. The thread ends by itself if the disk recovers.
DiskWatch::~DiskWatch() {
  loop_->close();
  reports_.close();
  if (probing_.valid() && probing_.wait_for(kLastProbeTime) == std::future_status::timeout) [[maybe_unused]]
    const WorkPool* const abandoned = prober_.release();
}

// The job may outlive this object. What it posts to a closed watcher is dropped.
void DiskWatch::probe() {
  probes_ = (probes_ + 1) % kFlushEvery;
  const bool flush = probes_ == 0 || !trouble_.empty(), was_full = !found_ && found_.refusal().code == Errc::exhausted;
  const auto ended = std::make_shared<std::promise<void>>();
  probing_ = ended->get_future();
  prober_->post([this, loop = loop_, root = root_, flush, was_full, ended] {
    struct statvfs disk = {};
    const bool is_known = ::statvfs(root.c_str(), &disk) == 0;
    loop->post([this, disk, is_known, found = probe_disk(root, flush, was_full)] {
      if (is_known) judge_space(disk);
      found_ = found;
      periods_ = 0;
      report();
      loop_->after(kProbeEveryMs, [this] { probe(); });
    });
    ended->set_value();
  });
}

void DiskWatch::judge_space(const struct statvfs& disk) {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch());
  bytes_.add(now, disk.f_bavail * disk.f_frsize);
  inodes_.add(now, disk.f_favail);
  is_low_ = is_disk_low(disk, is_low_);
  ProblemList all;
  const auto add = [&all](std::string_view code, std::string why) {
    Problem& problem = *all.add_problems();
    problem.set_code(std::string{code});
    problem.set_why(std::move(why));
  };
  if (is_low_)
    add(problems::kDiskLow, "the disk of the data root has less than 10 % of its space or 5 % of its inodes left");
  else if (const auto left = bytes_.time_left())
    add(problems::kDiskFilling, "at this rate, the disk of the data root is full " + time_left_words(*left));
  else if (const auto until = inodes_.time_left())
    add(problems::kDiskFilling,
        "at this rate, the disk of the data root has no inodes left " + time_left_words(*until));
  if (std::exchange(problems_, all.SerializeAsString()) != all.SerializeAsString() && problems_changed_)
    reports_.post([this, all] { problems_changed_(all); });
}

void DiskWatch::count_period() {
  loop_->after(kProbeEveryMs, [this] {
    periods_ = std::min(periods_, kHangsAfter) + 1;
    report();
    count_period();
  });
}

void DiskWatch::report() {
  const std::string now = periods_ > kHangsAfter ? std::string{kDiskHangs} : found_ ? "" : found_.refusal().text;
  if (std::exchange(trouble_, now) == now) return;
  reports_.post([this, now] {
    changed_(now);  // first: the daemon's own log may be on that disk
    if (now.empty())
      spdlog::info("disk: usable again, this node takes new tasks");
    else
      spdlog::error("disk: this node takes no new tasks reason={:?}", now);
  });
}

}  // namespace skein
