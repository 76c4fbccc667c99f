#include "runtime/system/folder_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <utility>

namespace skein {

FolderWatch::FolderWatch(std::string file_name)
    : file_name_{std::move(file_name)}, inotify_{::inotify_init1(IN_CLOEXEC | IN_NONBLOCK)} {}

void FolderWatch::add(const std::string& key, const std::string& folder) {
  remove(key);
  const int watch = ::inotify_add_watch(fd(), folder.c_str(), IN_MODIFY | IN_CREATE | IN_MOVED_TO | IN_CLOSE_WRITE);
  if (watch >= 0 && keys_.emplace(watch, key).second)
    watches_[key] = watch;
  else
    unwatched_.insert(key);
}

void FolderWatch::remove(const std::string& key) {
  unwatched_.erase(key);
  const auto watch = watches_.extract(key);
  if (watch.empty()) return;
  keys_.erase(watch.mapped());
  ::inotify_rm_watch(fd(), watch.mapped());
}

std::set<std::string> FolderWatch::take_changed() {
  std::set<std::string> changed;
  if (const auto now = std::chrono::steady_clock::now(); now >= next_poll_) {
    changed = unwatched_;
    next_poll_ = now + std::chrono::milliseconds{kPollMs};
  }
  alignas(inotify_event) std::array<char, 16384> events;
  const ssize_t size = ::read(fd(), events.data(), events.size());
  for (ssize_t at = 0; at < size;) {
    const auto* event = reinterpret_cast<const inotify_event*>(events.data() + at);
    at += static_cast<ssize_t>(sizeof *event + event->len);
    if ((event->mask & IN_Q_OVERFLOW) != 0)
      for (const auto& [key, watch] : watches_) changed.insert(key);
    const auto key = keys_.find(event->wd);
    if (key == keys_.end()) continue;
    if (file_name_.empty() || (event->len > 0 && file_name_ == event->name)) changed.insert(key->second);
  }
  return changed;
}

}  // namespace skein
