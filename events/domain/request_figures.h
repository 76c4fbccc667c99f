// Counting and adding up the figures of requests (requests.proto). Pure.
#pragma once
#include <algorithm>
#include <cstdint>

#include "events/domain/request_times.h"
#include "events/proto/requests.pb.h"

namespace skein {

inline void add_request(RequestFigures& figures, std::uint32_t status, std::uint64_t answer_ms) {
  figures.set_requests(figures.requests() + 1);
  if (status / 100 == 4) figures.set_rejected(figures.rejected() + 1);
  if (status >= 500) figures.set_failed(figures.failed() + 1);
  const auto bucket = static_cast<int>(request_bucket(answer_ms));
  if (bucket >= figures.times_size()) figures.mutable_times()->Resize(bucket + 1, 0);
  ++(*figures.mutable_times())[bucket];
}

inline void add_requests(RequestFigures& sum, const RequestFigures& more) {
  sum.set_requests(sum.requests() + more.requests());
  sum.set_rejected(sum.rejected() + more.rejected());
  sum.set_failed(sum.failed() + more.failed());
  sum.mutable_times()->Resize(std::max(sum.times_size(), more.times_size()), 0);
  for (int at = 0; at < more.times_size(); ++at) (*sum.mutable_times())[at] += more.times(at);
}

inline std::uint32_t percentile_ms(const RequestFigures& figures, double share) {
  return RequestTimes{{figures.times().data(), figures.times().data() + figures.times_size()}}.percentile_ms(share);
}

}  // namespace skein
