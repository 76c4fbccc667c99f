// LogDisk: the log actor's access to the disk. The disk actor appends one group after another; while one is flushed,
// the next one gathers in Raft (group commit). What takes long and can wait (snapshots, old history) has a background
// thread, so that no commit waits for it.
//
// Threads: called from actors; `done` and `work` run in the disk actor or on that thread. close() finishes what is
// queued; no call may follow it.
#pragma once
#include <atomic>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "events/store/event_log.h"
#include "events/views/frozen_view.h"

namespace skein {

class LogDisk {
 public:
  using Done = std::function<void(Result<void>)>;
  virtual ~LogDisk() = default;
  virtual void append(std::shared_ptr<const AppendGroup> group, Done done) = 0;
  virtual void beside(std::function<void(EventLog&)> work) = 0;           // in order among themselves
  virtual void between_appends(std::function<void(EventLog&)> work) = 0;  // commits wait for it
  virtual void close() = 0;

  // As a snapshot, beside. Thins out the older ones, but for the `keep` next to it.
  void save(FrozenView view, std::uint64_t keep, Done done);
  LogIndex newest_snapshot() const { return LogIndex{newest_snapshot_.load()}; }

 protected:
  explicit LogDisk(const EventLog& log);

 private:
  std::atomic<std::uint64_t> newest_snapshot_{0};
};

// REQUIRES: `system` and `log` outlive the disk; `system` has a SystemConfig, and no other disk.
std::unique_ptr<LogDisk> make_threaded_disk(caf::actor_system& system, EventLog& log);

}  // namespace skein
