// RequestSeries: the figures of one route's requests on this node, for the last minute, hour and day. Pure.
#pragma once
#include <cstdint>
#include <map>

#include "events/proto/requests.pb.h"

namespace skein::entry {

using RequestSteps = std::map<std::int64_t, RequestFigures>;  // by the time at which each begins

class RequestSeries {
 public:
  void add(std::int64_t at_ns, std::uint32_t status, std::uint64_t answer_ms);

  // `since_ns`: when the node began to count.
  RouteUsage last_minute(std::int64_t now_ns, std::int64_t since_ns) const;
  void add_steps_to(RequestSteps& sums, std::int64_t span_ns, std::int64_t now_ns) const;

 private:
  void trim(std::int64_t now_ns);  // also steps in the future: the clock was set back

  RequestSteps recent_, fine_, coarse_;
};

// Of a step that began at `begin_ns`, and may not be over.
double requests_per_second(const RequestFigures& figures, std::int64_t begin_ns, std::int64_t end_ns);

}  // namespace skein::entry
