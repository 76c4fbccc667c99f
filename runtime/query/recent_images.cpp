#include "runtime/query/recent_images.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "events/domain/image_pins.h"
#include "events/views/ran_images.h"

namespace skein {
namespace {

Result<void> add_logged_images(Gateway& gateway, LogRange range, std::set<std::string>& ids) {
  const std::unique_ptr<LogTail> tail = gateway.tail(range.first);
  for (LogIndex at = range.first; at <= range.last;) {
    const auto records = tail->next(std::chrono::milliseconds{0});
    if (!records) return records.refusal();
    if (records->empty()) return Refusal{Errc::unavailable, "the log ends before index " + std::to_string(at.value())};
    for (const RecordPtr& record : *records)
      for (const Event& event : record->events())
        if (event.has_image_ran()) ids.insert(image_pins::short_image_id(event.image_ran().image().id()));
    at = LogIndex{records->back()->index() + 1};
  }
  return {};
}

}  // namespace

// Those of the state at that time, of the present state, and those that were logged in between.
Result<std::set<std::string>> images_used_since(Gateway& gateway, WallTime since) {
  std::set<std::string> ids;
  LogIndex last;
  const auto add_state = [&](const View& view) {
    for (std::string& id : images_of_moment(view)) ids.insert(std::move(id));
    last = std::max(last, view.index());
  };
  gateway.read(add_state);
  Result<LogIndex> first = gateway.first_since(since);
  if (!first && first.refusal().code == Errc::not_found) first = gateway.first_index();
  if (!first) return first.refusal();
  if (*first > last) return ids;
  if (first->value() > 1)
    if (auto read = gateway.read_at(LogIndex{first->value() - 1}, add_state); !read) return read.refusal();
  const auto ranges = gateway.where({{type_term(Event::kImageRan)}}, *first);
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges)
    if (auto read = add_logged_images(gateway, {range.first, std::min(range.last, last)}, ids); !read)
      return read.refusal();
  return ids;
}

}  // namespace skein
