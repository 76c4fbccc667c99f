#include "runtime/node/usage/request_metrics.h"

#include <array>
#include <iterator>

#include "events/domain/request_times.h"
#include "runtime/node/gauge_families.h"

namespace skein {
namespace {

constexpr auto kShownBoundsMs =
    std::to_array<std::uint32_t>({1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000});
constexpr std::string_view kDurationMetric = "skein_route_request_duration_seconds";

void add_duration_histogram(const entry::RouteTotals& route, const std::string& labels, std::string& out) {
  const auto& buckets = route.figures.times();
  const RequestTimes times{{buckets.data(), buckets.data() + buckets.size()}};
  for (const std::uint32_t bound : kShownBoundsMs)
    fmt::format_to(std::back_inserter(out), "{}_bucket{{{},le=\"{}\"}} {}\n", kDurationMetric, labels, bound / 1e3,
                   times.count() - times.count_from(request_bucket(bound) + 1));
  fmt::format_to(std::back_inserter(out),
                 "{0}_bucket{{{1},le=\"+Inf\"}} {2}\n{0}_sum{{{1}}} {3}\n{0}_count{{{1}}} {2}\n", kDurationMetric,
                 labels, times.count(), static_cast<double>(route.sum_ms) / 1e3);
}

}  // namespace

std::string request_metrics_text(const std::vector<entry::RouteTotals>& routes) {
  if (routes.empty()) return {};
  GaugeFamilies counters;
  std::string histograms =
      fmt::format("# HELP {0} Time until the answer began\n# TYPE {0} histogram\n", kDurationMetric);
  for (const entry::RouteTotals& route : routes) {
    const std::string labels =
        metric_label("route", route.host_path) + "," + metric_label("service", route.service_name);
    // A series must exist before it rises, or rate() misses the first errors.
    std::map<std::string, std::uint64_t> by_class{{"2xx", 0}, {"3xx", 0}, {"4xx", 0}, {"5xx", 0}};
    for (const auto& [status, count] : route.by_status)
      by_class[status < 100 || status > 599 ? "none" : fmt::format("{}xx", status / 100)] += count;
    for (const auto& [code, count] : by_class)
      counters.add("skein_route_requests_total", "Requests by the class of their status",
                   labels + "," + metric_label("code", code), count);
    add_duration_histogram(route, labels, histograms);
  }
  return counters.text() + histograms;
}

}  // namespace skein
