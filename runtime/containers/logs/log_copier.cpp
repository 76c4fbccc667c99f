#include "runtime/containers/logs/log_copier.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace skein {
namespace {

constexpr std::int64_t kTurnBytes = std::int64_t{256} << 10;  // of one container, before the others have their turn
constexpr std::chrono::milliseconds kCopyAgainAfter{250};
constexpr std::chrono::milliseconds kBusyPause{10};

}  // namespace

LogCopier::~LogCopier() {
  owner_.post([this] {
    folders_.stop();
    followed_.clear();
  });
  owner_.close();
}

void LogCopier::follow(SpooledLog log) {
  owner_.post([this, log = std::move(log)] {
    followed_[log.dir].log = log;
    folders_.add(log.dir, log.dir);
    schedule(log.dir);
  });
}

void LogCopier::forget(const std::string& dir) {
  owner_.post([this, dir] {
    folders_.remove(dir);
    followed_.erase(dir);
  });
}

void LogCopier::schedule(const std::string& dir) {
  const auto found = followed_.find(dir);
  if (found != followed_.end() && !std::exchange(found->second.has_turn, true)) owner_.post(turn_of(dir));
}

WorkPool::Job LogCopier::turn_of(const std::string& dir) {
  return [this, dir] { copy(dir); };
}

void LogCopier::copy(const std::string& dir) {
  const auto found = followed_.find(dir);
  if (found == followed_.end()) return;
  Followed& followed = found->second;
  followed.has_turn = false;
  const Result<bool> more = try_copy_spool(followed.log, kTurnBytes);
  if (!more && more.refusal().code == Errc::conflict) {  // a reader copies all that is left, which can take long
    followed.has_turn = true;
    return owner_.post_after(kBusyPause, turn_of(dir));
  }
  if (!more && !followed.failing)
    spdlog::warn("containers: cannot write log, retrying error={:?}", more.refusal().text);
  followed.failing = !more;
  if (more && *more) schedule(dir);
  if (more) return;
  followed.has_turn = true;
  owner_.post_after(kCopyAgainAfter, turn_of(dir));
}

}  // namespace skein
