#include "runtime/containers/logs/log_copier.h"

#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <string_view>
#include <utility>

namespace skein {
namespace {

constexpr std::int64_t kTurnBytes = std::int64_t{256} << 10;  // of one container, before the others have their turn
constexpr int kCopyAgainMs = 250;

}  // namespace

LogCopier::~LogCopier() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock{mutex_};
    ending_ = true;
  }
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

void LogCopier::follow(SpooledLog log) {
  const std::lock_guard lock{mutex_};
  if (!thread_.joinable()) {
    inotify_.reset(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
    wake_.reset(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    CHECK(static_cast<bool>(wake_));
    thread_ = std::thread{[this] { run(); }};
  }
  const std::string dir = log.dir;
  const int watch = ::inotify_add_watch(inotify_.get(), dir.c_str(), IN_MODIFY | IN_MOVED_TO);
  if (watch >= 0) dirs_[watch] = dir;
  followed_[dir] = std::make_shared<Followed>(Followed{std::move(log), watch, false});
  due_.insert(dir);
  ::eventfd_write(wake_.get(), 1);
}

void LogCopier::forget(const std::string& dir) {
  const std::lock_guard lock{mutex_};
  const auto found = followed_.find(dir);
  if (found == followed_.end()) return;
  if (dirs_.erase(found->second->watch) > 0) ::inotify_rm_watch(inotify_.get(), found->second->watch);
  followed_.erase(found);
}

void LogCopier::run() {
  for (std::vector<FollowedPtr> due; take_due(due);) {
    int wait_ms = -1;
    for (const FollowedPtr& followed : due) {
      const int again_ms = copy(*followed);
      if (again_ms < 0) continue;
      if (wait_ms != 0) wait_ms = again_ms;
      const std::lock_guard lock{mutex_};
      due_.insert(followed->log.dir);
    }
    std::array<pollfd, 2> waiting{{{inotify_.get(), POLLIN, 0}, {wake_.get(), POLLIN, 0}}};
    ::poll(waiting.data(), waiting.size(), wait_ms);
  }
}

bool LogCopier::take_due(std::vector<FollowedPtr>& due) {
  const std::lock_guard lock{mutex_};
  eventfd_t wakes = 0;
  ::eventfd_read(wake_.get(), &wakes);
  read_events();
  due.clear();
  for (const std::string& dir : std::exchange(due_, {}))
    if (const auto found = followed_.find(dir); found != followed_.end()) due.push_back(found->second);
  return !ending_;
}

// One buffer of them: containers may cause events faster than this reads.
void LogCopier::read_events() {
  alignas(inotify_event) std::array<char, 16384> events{};
  const ssize_t size = ::read(inotify_.get(), events.data(), events.size());
  for (ssize_t at = 0; at < size;) {
    const auto* event = reinterpret_cast<const inotify_event*>(events.data() + at);
    at += static_cast<ssize_t>(sizeof *event + event->len);
    if ((event->mask & IN_Q_OVERFLOW) != 0)
      for (const auto& [dir, followed] : followed_) due_.insert(dir);
    const auto dir = dirs_.find(event->wd);
    if (dir != dirs_.end() && event->len > 0 && std::string_view{event->name} == kSpoolName) due_.insert(dir->second);
  }
}

int LogCopier::copy(Followed& followed) {
  const Result<bool> more = copy_spool(followed.log, kTurnBytes);
  if (!more && !followed.failing)
    spdlog::warn("containers: cannot write log, retrying error={:?}", more.refusal().text);
  followed.failing = !more;
  if (more && *more) return 0;
  return !more || followed.watch < 0 ? kCopyAgainMs : -1;
}

}  // namespace skein
