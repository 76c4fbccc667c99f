// The parts of `skein top` that are about requests.
#pragma once
#include <string>
#include <vector>

#include "events/proto/usage.pb.h"
#include "tools/skein/format/listing.h"

namespace skein::cli {

// The busiest routes first.
Listing route_top_table(const ClusterUsage& usage, std::size_t rows_max, WallTime now);

std::vector<Column> request_columns();
std::vector<Cell> request_cells(const RequestFigures& figures, double per_second);

}  // namespace skein::cli
