#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr std::size_t kShippedIdDigits = 32;  // of the digest: 128 bits
constexpr std::size_t kShippedEventsMax = 1000;
constexpr std::size_t kShippedBytesMax = std::size_t{512} << 10;   // proxies often accept 1 MiB in a request
constexpr std::size_t kShippedAloneBytes = std::size_t{30} << 10;  // below the default limits of all destinations

}  // namespace

std::string shipped_id(const EventLine& event) {
  return event.position + "-" + event.mark.digest.substr(0, kShippedIdDigits);
}

EventLine without_details(const EventLine& event) {
  EventLine shortened = event;
  Json& line = shortened.json.contains("data") ? shortened.json["data"] : shortened.json;  // in a CloudEvent
  line["event"] = Json::object();
  line["omitted_bytes"] = event.text.size();
  shortened.text = dump(shortened.json);
  return shortened;
}

std::vector<EventLines> shipped_batches(const EventLines& lines) {
  std::vector<EventLines> batches;
  std::size_t room = 0;  // bytes that the last batch still takes
  for (const EventLine& line : lines) {
    if (line.is_bookmark) continue;
    const bool alone = line.text.size() > kShippedAloneBytes;
    if (alone || batches.empty() || line.text.size() > room || batches.back().size() == kShippedEventsMax) {
      batches.emplace_back();
      room = kShippedBytesMax;
    }
    batches.back().push_back(line);
    room = alone ? 0 : room - line.text.size();
  }
  return batches;
}

}  // namespace skein::cli
