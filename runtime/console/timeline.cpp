#include "runtime/console/timeline.h"

#include <algorithm>

namespace skein {

Result<Timeline> timeline(Gateway& gateway, WallTime begin, WallTime end, std::size_t spans) {
  LogIndex last;
  WallTime newest;
  gateway.read([&](const View& view) { last = view.index(), newest = view.time(); });
  const LogIndex oldest = gateway.first_index();
  const auto first = gateway.record(oldest);
  if (!first) return first.refusal();
  Timeline line{std::max(begin, WallTime{(*first)->at_ns()}), end.ns == 0 ? newest : std::min(end, newest), {}};
  line.end = std::max(line.end, line.begin);  // the range may lie after the newest record, or before the first
  const auto count = static_cast<std::int64_t>(std::clamp<std::size_t>(spans, 1, kSpansMax));
  for (std::int64_t span = 0; span <= count; ++span) {
    const auto start = gateway.first_since(WallTime{line.begin.ns + (line.end.ns - line.begin.ns) / count * span});
    if (!start && start.refusal().code != Errc::not_found) return start.refusal();  // not_found: it was dropped
    line.starts.push_back(std::min(start ? *start : oldest, next(last)).value());
  }
  return line;
}

}  // namespace skein
