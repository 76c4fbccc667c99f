#include "runtime/api/streams/node_notices.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "events/domain/value_fields.h"
#include "events/domain/values.h"

namespace skein {

void NodeNotices::notify(Notice notice) {
  {
    const MutexLock lock{mutex_};
    kept_.push_back(std::move(notice));
    ++count_;
    if (kept_.size() > kKept) {
      complete_since_ns_ = std::max(complete_since_ns_, kept_.front().at_ns + 1);
      kept_.pop_front();
    }
  }
  grown_.notify_all();
}

void NodeNotices::erase_values(const std::string& service_id) {
  const auto is_label = [](const auto& attribute) {
    const std::string& key = attribute.first;
    return !key.starts_with("com.docker.swarm.") && !is_harmless_label(key) && key != "name" && key != "image" &&
           key != "exitCode" && key != "execID" && key != "signal";
  };
  const MutexLock lock{mutex_};
  for (Notice& notice : kept_) {
    const auto service = notice.attributes.find("com.docker.swarm.service.id");
    if (service == notice.attributes.end() || service->second != service_id) continue;
    std::erase_if(notice.attributes, is_label);
    if (const std::size_t colon = notice.action.find(':');
        notice.action.starts_with("exec_") && colon != std::string::npos)
      notice.action = fmt::format("{}: {}", notice.action.substr(0, colon), kErasedValue);
  }
}

NodeNotices::Cursor NodeNotices::end() const {
  const MutexLock lock{mutex_};
  return {count_, true};
}

std::vector<Notice> NodeNotices::next(Cursor& cursor, std::chrono::milliseconds wait) const {
  const auto deadline = std::chrono::steady_clock::now() + wait;
  const MutexLock lock{mutex_};
  while (count_ <= cursor.count && wait.count() > 0)
    if (!grown_.wait_until(mutex_, deadline)) break;
  const std::uint64_t dropped = count_ - kept_.size();
  const std::uint64_t from = std::max(cursor.count, dropped);
  cursor = {count_, true, cursor.has_begun ? from - cursor.count : 0};
  return {kept_.begin() + static_cast<std::ptrdiff_t>(from - dropped), kept_.end()};
}

std::int64_t NodeNotices::complete_since_ns() const {
  const MutexLock lock{mutex_};
  return complete_since_ns_;
}

void NodeNotices::begin_at(std::int64_t at_ns) {
  const MutexLock lock{mutex_};
  complete_since_ns_ = at_ns;
}

}  // namespace skein
