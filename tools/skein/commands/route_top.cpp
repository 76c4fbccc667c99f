#include "tools/skein/commands/route_top.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/domain/request_figures.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {

std::vector<Column> request_columns() {
  return {{"REQ/S", "RequestsPerSecond"},
          {"4XX", "Status4xx"},
          {"5XX", "Status5xx"},
          {"P50", "P50"},
          {"P95", "P95"},
          {"P99", "P99"}};
}

std::vector<Cell> request_cells(const RequestFigures& figures, double per_second) {
  if (figures.requests() == 0) return {"0", "-", "-", "-", "-", "-"};
  // One failure among many is not shown as none.
  const auto share = [&figures](std::uint64_t part) {
    const double percent = 100.0 * static_cast<double>(part) / static_cast<double>(figures.requests());
    return part > 0 && percent < 0.05 ? "<0.1%" : fmt::format("{:.1f}%", percent);
  };
  const auto time = [&figures](double part) {
    const std::uint32_t ms = percentile_ms(figures, part);
    return ms == 0 ? "<1ms" : fmt::format("{}ms", ms);
  };
  return {fmt::format("{:.{}f}", per_second, per_second < 1 ? 2 : 1),
          share(figures.rejected()),
          share(figures.failed()),
          time(0.5),
          time(0.95),
          time(0.99)};
}

Listing route_top_table(const ClusterUsage& usage, std::size_t rows_max, WallTime now) {
  std::vector<Column> columns{{"ROUTE", "Route"}, {"SERVICE", "Service"}};
  columns.append_range(request_columns());
  columns.push_back({"DEPLOYED", "Deployed"});
  Listing out{std::move(columns)};
  std::vector<RouteUsage> routes{usage.routes().begin(), usage.routes().end()};
  std::ranges::stable_sort(routes, std::greater{}, &RouteUsage::per_second);
  routes.resize(std::min(routes.size(), rows_max));
  for (const RouteUsage& route : routes) {
    std::vector<Cell> cells{route.host_path(), route.service_name()};
    cells.append_range(request_cells(route.figures(), route.per_second()));
    cells.emplace_back(human_duration(now.ns - route.deployed_at_ns()) + " ago");
    out.add(std::move(cells));
  }
  return out;
}

}  // namespace skein::cli
