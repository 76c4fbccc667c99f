#include "runtime/containers/logs/folder_jobs.h"

namespace skein {

void FolderJobs::add(const std::string& key, const std::string& folder) {
  if (!watch_) watch_.emplace(file_name_);
  watch_->add(key, folder);
  wait();
}

void FolderJobs::remove(const std::string& key) {
  if (watch_) watch_->remove(key);
}

void FolderJobs::wait() {
  if (!watch_) return;
  if (watch_->fd() >= 0 && !std::exchange(awaits_events_, true))
    watcher_.when_readable(watch_->fd(), [this] { owner_.post([this] { report(awaits_events_); }); });
  if (watch_->needs_polling() && !std::exchange(awaits_timer_, true))
    watcher_.after(FolderWatch::kPollMs, [this] { owner_.post([this] { report(awaits_timer_); }); });
}

void FolderJobs::report(bool& is_waiting) {
  is_waiting = false;
  if (!watch_) return;
  for (const std::string& key : watch_->take_changed()) changed_(key);
  owner_.post([this] { wait(); });  // behind the work that the changes have caused
}

}  // namespace skein
