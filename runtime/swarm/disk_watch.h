// DiskWatch: reports when the disk of the data root is full or does not respond. The node then gets no new tasks.
// Before that, it reports problems: the disk is nearly full, or will be within weeks.
//
// Threads: a job of one pool writes to the disk every second, and may block there for ever. The event loop measures how
// long that takes, and a job of another pool calls back. The destructor waits for a write for one second at most.
#pragma once
#include <sys/statvfs.h>

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "events/proto/problems.pb.h"
#include "runtime/swarm/disk_trend.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein {

// `was_full`: then twice as much must be free, so that the answer does not change with every small file.
bool is_disk_full(const struct statvfs& disk, bool was_full);
// Early enough to act: under 10 % and under 5 GiB are free, or under 5 % of the inodes. `was_low`: a fifth more.
bool is_disk_low(const struct statvfs& disk, bool was_low);

class DiskWatch {
 public:
  using Changed = std::function<void(const std::string& trouble)>;  // empty: the disk is usable again
  using ProblemsChanged = std::function<void(const ProblemList&)>;  // after the first probe, and with each change
  // Neither is called after the destructor has returned.
  DiskWatch(std::string data_root, Changed changed, ProblemsChanged problems_changed = {});
  ~DiskWatch();
  DiskWatch(const DiskWatch&) = delete;
  DiskWatch& operator=(const DiskWatch&) = delete;

 private:
  // These run on the event loop, which owns the fields from probes_ on.
  void probe();
  void judge_space(const struct statvfs& disk);
  void count_period();
  void report();

  const std::string root_;
  const Changed changed_;
  const ProblemsChanged problems_changed_;
  const std::shared_ptr<Watcher> loop_ = std::make_shared<Watcher>();
  std::unique_ptr<WorkPool> prober_ = std::make_unique<WorkPool>(1);
  WorkPool reports_{1};
  int probes_ = 0;      // since the last flush
  int periods_ = 0;     // since the last probe ended; counted, so that a stopped process does not blame the disk
  Result<void> found_;  // by the last probe
  std::string trouble_;
  bool is_low_ = false;
  DiskTrend bytes_, inodes_;
  std::optional<std::string> problems_;  // as last reported, serialised
  std::future<void> probing_;            // ready when the last probe has ended
};

}  // namespace skein
