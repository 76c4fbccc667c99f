#include "runtime/event_stream/log_search.h"

#include <algorithm>
#include <vector>

#include "runtime/api/api_context.h"

namespace skein {
namespace {

constexpr std::uint64_t kFirstPart = 64, kPartGrowth = 8, kPartMax = 64 * 1024;  // records

// The position before each event that passes the filter. REQUIRES: the log has the whole range.
Result<std::vector<EventPosition>> places_in(Gateway& gateway, RecordFilter filter, LogRange range) {
  if (filter.needs_seed())
    if (const auto seeded = seed_filter(gateway, filter, range.first); !seeded) return seeded.refusal();
  std::vector<EventPosition> places;
  const auto tail = gateway.tail(range.first);
  for (LogIndex at = range.first; at <= range.last;) {
    const auto records = tail->next(std::chrono::milliseconds{0});
    if (!records) return records.refusal();
    if (records->empty()) return Refusal{Errc::fault, "the log ends before index " + std::to_string(at.value())};
    for (const RecordPtr& record : *records) {
      if (record->index() > range.last.value()) break;
      for (const int event : filter.events_of(*record))
        places.push_back({record->index(), static_cast<std::uint32_t>(event)});
    }
    at = next(LogIndex{records->back()->index()});
  }
  return places;
}

}  // namespace

Result<std::optional<EventPosition>> place_of_last(Gateway& gateway, const RecordFilter& filter, LogRange range,
                                                   std::uint64_t count) {
  if (count == 0) return std::optional{EventPosition{range.last.value() + 1, 0}};
  const auto parts = gateway.where(filter.terms(), range.first);
  if (!parts) return parts.refusal();
  std::uint64_t size = kFirstPart;
  for (auto at = parts->rbegin(); at != parts->rend(); ++at) {
    const LogRange& part = *at;
    std::uint64_t end = std::min(part.last, range.last).value() + 1;
    while (end > part.first.value()) {
      const std::uint64_t first = std::max(part.first.value(), end > size ? end - size : 1);
      const auto places = places_in(gateway, filter, {LogIndex{first}, LogIndex{end - 1}});
      if (!places) return places.refusal();
      if (places->size() >= count) return std::optional{(*places)[places->size() - count]};
      count -= places->size();
      end = first;
      size = std::min(size * kPartGrowth, kPartMax);
    }
  }
  return std::optional<EventPosition>{};
}

}  // namespace skein
