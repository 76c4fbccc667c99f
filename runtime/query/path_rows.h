// The rows of a list of the paths between nodes, for `skein` and the console. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/tunnel.pb.h"

namespace skein {

struct PathRow {
  std::string from_id, from, to;  // the last two are host names
  std::string path;               // "direct", "relayed", "dead", "untried" or "unknown"
  std::string by = {};            // the relay's host name, or the address of a direct path
  std::string round_trip = {}, mtu = {};
  std::string traffic = {};  // of overlays: "encrypted" or "clear"
};
// Sorted by host names. A node without a report has one row, and so have the paths that a report leaves out.
std::vector<PathRow> path_rows(const PathStatus& status);

}  // namespace skein
