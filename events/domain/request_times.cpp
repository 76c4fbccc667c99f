#include "events/domain/request_times.h"

#include <cmath>
#include <numeric>

namespace skein {

RequestTimes::RequestTimes(std::span<const std::uint64_t> buckets) {
  constexpr std::uint64_t kBucketMax = std::uint64_t{1} << 40U;  // so that no sum overflows
  for (std::size_t at = 0; at < std::min(buckets.size(), buckets_.size()); ++at)
    buckets_[at] = std::min(buckets[at], kBucketMax);
}

RequestTimes& RequestTimes::operator+=(const RequestTimes& more) {
  for (std::size_t at = 0; at < buckets_.size(); ++at) buckets_[at] += more.buckets_[at];
  return *this;
}

RequestTimes& RequestTimes::operator-=(const RequestTimes& part) {
  for (std::size_t at = 0; at < buckets_.size(); ++at) buckets_[at] -= part.buckets_[at];
  return *this;
}

void RequestTimes::halve() {
  for (std::uint64_t& count : buckets_) count /= 2;
}

std::uint64_t RequestTimes::count_from(std::size_t bucket) const {
  const auto rest = std::span{buckets_}.subspan(std::min(bucket, buckets_.size()));
  return std::accumulate(rest.begin(), rest.end(), std::uint64_t{0});
}

std::uint32_t RequestTimes::percentile_ms(double share) const {
  double rank = std::ceil(share * static_cast<double>(count()));
  if (rank <= static_cast<double>(buckets_[0])) return 0;
  for (std::size_t at = 1; at < kRequestBoundsMs.size(); ++at) {
    rank -= static_cast<double>(buckets_[at - 1]);
    const auto here = static_cast<double>(buckets_[at]);
    const std::uint32_t lower = kRequestBoundsMs[at - 1];
    if (rank <= here)
      return lower + static_cast<std::uint32_t>(std::ceil((kRequestBoundsMs[at] - lower) * rank / here));
  }
  return kRequestBoundsMs.back();
}

}  // namespace skein
