#include "actors/manager/log_disk.h"

#include <algorithm>
#include <atomic>
#include <caf/send.hpp>
#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <thread>

#include "actors/manager/disk_actor.h"
#include "events/base/check.h"
#include "events/store/snapshot_retention.h"

namespace skein {
namespace {

// A thread that does one piece of work after another.
class Lane {
 public:
  Lane() : thread_{[this] { run(); }} {}
  ~Lane() { close(); }

  void push(std::function<void()> work) {
    {
      const std::lock_guard lock{mutex_};
      CHECK(!closed_, "work was submitted after close()");
      work_.push_back(std::move(work));
    }
    wake_.notify_one();
  }
  void close() {
    {
      const std::lock_guard lock{mutex_};
      if (closed_) return;
      closed_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }

 private:
  void run() {
    std::unique_lock lock{mutex_};
    for (;;) {
      wake_.wait(lock, [this] { return closed_ || !work_.empty(); });
      if (work_.empty()) return;
      auto work = std::move(work_.front());
      work_.pop_front();
      lock.unlock();
      work();
      lock.lock();
    }
  }

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> work_;
  bool closed_ = false;
  std::thread thread_;  // last: it uses the others
};

class ThreadedDisk final : public LogDisk {
 public:
  ThreadedDisk(caf::actor_system& system, EventLog& log) : LogDisk{log}, log_{log}, appends_{spawn_disk(system)} {}
  ~ThreadedDisk() override { close(); }

  void append(std::shared_ptr<const AppendGroup> group, Done done) override {
    send({[this, group = std::move(group)] { return append_now(*group); }, std::move(done)});
  }
  void beside(std::function<void(EventLog&)> work) override {
    beside_.push([this, work = std::move(work)] { work(log_); });
  }
  void between_appends(std::function<void(EventLog&)> work) override {
    auto run = [this, work = std::move(work)] {
      work(log_);
      return Result<void>{};
    };
    send({std::move(run), nullptr});
  }
  void close() override {
    if (!appends_) return;
    const auto ended = std::make_shared<std::promise<void>>();
    appends_->attach_functor([ended] { ended->set_value(); });
    caf::anon_send(std::exchange(appends_, {}), CloseDisk{});
    ended->get_future().wait();  // first: it may leave something to settle
    beside_.close();
  }

 private:
  void send(DiskJob job) {
    CHECK(appends_, "work was submitted after the disk was closed");
    caf::anon_send(appends_, std::move(job));
  }
  Result<void> append_now(const AppendGroup& group) {
    Result<void> appended = log_.append(group);
    if (log_.unsettled() && !settling_.exchange(true)) beside_.push([this] { settle(); });
    return appended;
  }
  void settle() {
    settling_ = false;
    if (log_.unsettled()) log_.settle();  // appends during the last call have asked for this one
  }

  EventLog& log_;
  std::atomic<bool> settling_ = false;  // it waits for its turn
  DiskActor appends_;
  Lane beside_;
};

}  // namespace

LogDisk::LogDisk(const EventLog& log) {
  if (const auto saved = log.snapshots(); saved && !saved->empty()) newest_snapshot_ = saved->back().value();
}

void LogDisk::save(FrozenView view, std::uint64_t keep, Done done) {
  beside([this, still = std::make_shared<FrozenView>(std::move(view)), keep, done = std::move(done)](EventLog& log) {
    Result<void> saved = log.save_snapshot(still->index(), still->to_bytes());
    if (saved) newest_snapshot_ = std::max(newest_snapshot_.load(), still->index().value());
    done(saved ? drop_superfluous_snapshots(log, keep) : std::move(saved));
  });
}

std::unique_ptr<LogDisk> make_threaded_disk(caf::actor_system& system, EventLog& log) {
  return std::make_unique<ThreadedDisk>(system, log);
}

}  // namespace skein
