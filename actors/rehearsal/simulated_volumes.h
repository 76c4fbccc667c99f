// What a node of a rehearsal reports of volumes: all that it was told to do is done, and no data changes. Pure.
#pragma once
#include <cstdint>
#include <set>
#include <string>

#include "events/proto/volume_orders.pb.h"

namespace skein {

// `present`: the ids of all simulated nodes; the others do not answer. Backups get no report, because none is made.
VolumeReports simulated_volume_reports(const VolumeOrders& orders, const std::string& node_id,
                                       const std::set<std::string>& present, std::int64_t now_ns);

}  // namespace skein
