#include "actors/plan/route/error_watch.h"

#include <algorithm>

#include "events/base/clock.h"

namespace skein::plan {
namespace {

constexpr std::uint64_t kJudgedRequests = 20, kFailedRequestsLeast = 10;
constexpr std::int64_t kJudgedTime_ns = 3 * kSecondNs, kRequestsCount_ns = 300 * kSecondNs;
constexpr std::uint64_t kUsualRequestsLeast = 100, kUsualRequestsMax = 100'000;
constexpr std::uint64_t kRouteRequestsMax = 100'000'000;  // in one report
constexpr double kJumpShare = 0.05, kJumpFactor = 5;
constexpr double kUsualShare = 0.95;
constexpr std::uint64_t kSlowFactor = 3, kSlowMarginMs = 250, kSlowPart = 4;  // more than a fourth of the requests
constexpr std::int64_t kSlowBecomesUsual_ns = 3600 * kSecondNs;

double share_of_failed(RequestCounts counts) {
  return static_cast<double>(counts.failed) / static_cast<double>(counts.requests);
}

bool is_outage(RequestCounts now) { return now.failed >= kFailedRequestsLeast && 2 * now.failed > now.requests; }

bool is_jump(RequestCounts now, RequestCounts usual) {
  return now.failed >= kFailedRequestsLeast && usual.requests >= kUsualRequestsLeast &&
         share_of_failed(now) > std::max(kJumpShare, kJumpFactor * share_of_failed(usual));
}

// A bound of the buckets, so that the requests above it can be counted.
std::size_t last_fast_bucket(const RequestTimes& usual) {
  const std::uint64_t usual_ms = usual.percentile_ms(kUsualShare);
  return request_bucket(std::max(kSlowFactor * usual_ms, usual_ms + kSlowMarginMs));
}

bool is_slow(const RequestTimes& now, const RequestTimes& usual) {
  const std::uint64_t slow = now.count_from(last_fast_bucket(usual) + 1);
  return usual.count() >= kUsualRequestsLeast && slow >= kFailedRequestsLeast && kSlowPart * slow > now.count();
}

}  // namespace

void ErrorWatch::Route::drop_oldest() {
  const Sample oldest = recent.front();
  recent.pop_front();
  sum = {sum.requests - oldest.counts.requests, sum.failed - oldest.counts.failed};
  times -= oldest.times;
  if (failing.ns != 0) return;
  usual = {usual.requests + oldest.counts.requests, usual.failed + oldest.counts.failed};
  if (usual.requests > kUsualRequestsMax) usual = {usual.requests / 2, usual.failed / 2};
  if (slow.ns == 0) usual_times += oldest.times;
  if (usual_times.count() > kUsualRequestsMax) usual_times.halve();
}

void ErrorWatch::follow(const RouteChanges& changes) {
  for (const std::string& key : changes.routes_gone()) routes_.erase(key);
  for (const EntryRoute& changed : changes.routes()) {
    Route& route = routes_[changed.key()];
    while (!route.recent.empty()) route.drop_oldest();
    route.failing = route.slow = {};
  }
}

void ErrorWatch::count(const RouteTraffic& traffic, std::int64_t now_ns, std::uint64_t index) {
  const auto known = routes_.find(traffic.key());
  if (known == routes_.end() || traffic.requests() == 0) return;
  Route& route = known->second;
  const std::uint64_t requests = std::min(traffic.requests(), kRouteRequestsMax);
  const RequestCounts counts{requests, std::min(traffic.failed(), requests)};
  route.recent.push_back(
      {now_ns, counts, RequestTimes{{traffic.times().data(), traffic.times().data() + traffic.times_size()}}});
  route.times += route.recent.back().times;
  route.sum = {route.sum.requests + counts.requests, route.sum.failed + counts.failed};
  const auto is_needless = [&](const Sample& oldest) {
    const std::int64_t age_ns = now_ns - oldest.at_ns;
    return age_ns < 0 || age_ns > kRequestsCount_ns ||
           (age_ns >= kJudgedTime_ns && route.sum.requests - oldest.counts.requests >= kJudgedRequests);
  };
  while (is_needless(route.recent.front())) route.drop_oldest();
  route.failing.update(is_outage(route.sum) || is_jump(route.sum, route.usual), {now_ns, index});
  if (route.slow.ns != 0 && now_ns - route.slow.ns > kSlowBecomesUsual_ns) route.usual_times = {};
  route.slow.update(is_slow(route.times, route.usual_times), {now_ns, index});
}

std::vector<RouteErrors> ErrorWatch::failing(std::int64_t now_ns) const {
  std::vector<RouteErrors> all;
  for (const auto& [key, route] : routes_) {
    if (route.failing.ns == 0 || now_ns - route.recent.back().at_ns > kRequestsCount_ns) continue;
    RouteErrors& errors = all.emplace_back();
    errors.set_key(key);
    errors.set_requests(route.sum.requests);
    errors.set_failed(route.sum.failed);
    errors.set_is_outage(is_outage(route.sum));
    errors.set_since_ns(route.failing.ns);
    errors.set_since_index(route.failing.index);
  }
  return all;
}

std::vector<SlowRoute> ErrorWatch::slow(std::int64_t now_ns) const {
  std::vector<SlowRoute> all;
  for (const auto& [key, route] : routes_) {
    if (route.slow.ns == 0 || route.failing.ns != 0 || now_ns - route.recent.back().at_ns > kRequestsCount_ns) continue;
    const std::size_t last_fast = last_fast_bucket(route.usual_times);
    SlowRoute& slow = all.emplace_back();
    slow.set_key(key);
    slow.set_requests(route.times.count());
    slow.set_slow(route.times.count_from(last_fast + 1));
    slow.set_limit_ms(kRequestBoundsMs[std::min(last_fast, kRequestBoundsMs.size() - 1)]);
    slow.set_usual_ms(route.usual_times.percentile_ms(kUsualShare));
    slow.set_since_ns(route.slow.ns);
    slow.set_since_index(route.slow.index);
  }
  return all;
}

RequestCounts ErrorWatch::usual(const std::string& service_id) const {
  RequestCounts sum;
  const std::string prefix = service_id + ".";
  for (auto at = routes_.lower_bound(prefix); at != routes_.end() && at->first.starts_with(prefix); ++at)
    sum = {sum.requests + at->second.usual.requests, sum.failed + at->second.usual.failed};
  return sum;
}

}  // namespace skein::plan
