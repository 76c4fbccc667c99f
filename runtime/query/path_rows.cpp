#include "runtime/query/path_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "events/base/ascii.h"

namespace skein {

std::vector<PathRow> path_rows(const PathStatus& status) {
  std::map<std::string, std::string> names;
  std::set<std::string> down;
  for (const NodePaths& node : status.nodes()) {
    names[node.node_id()] = node.hostname();
    if (node.is_down()) down.insert(node.node_id());
  }
  std::vector<PathRow> rows;
  for (const NodePaths& node : status.nodes()) {
    const PathReport& report = node.report();
    if (!node.has_report())
      rows.push_back({node.node_id(), node.hostname(), "(all)", node.is_down() ? "node is down" : "unknown"});
    for (const TunnelPath& path : report.paths()) {
      if (down.contains(path.node_id())) continue;
      PathRow row{node.node_id(), node.hostname(), names[path.node_id()],
                  lower_case(TunnelPath::State_Name(path.state()))};
      row.traffic = path.is_clear() ? "clear" : "encrypted";
      if (path.state() >= TunnelPath::RELAYED) {
        row.by = path.state() == TunnelPath::RELAYED ? names[path.relay_id()] : path.endpoint();
        row.round_trip = fmt::format("{:.1f}ms", static_cast<double>(path.round_trip_ns()) / 1e6);
        row.mtu = std::to_string(path.link_mtu());
      }
      rows.push_back(std::move(row));
    }
    if (const auto listed = static_cast<std::uint32_t>(report.paths_size()); listed >= 100 && report.peers() > listed)
      rows.push_back({node.node_id(), node.hostname(), fmt::format("({} more)", report.peers() - listed), "no worse"});
  }
  std::ranges::stable_sort(rows, {}, [](const PathRow& row) { return std::pair{row.from, row.to}; });
  return rows;
}

}  // namespace skein
