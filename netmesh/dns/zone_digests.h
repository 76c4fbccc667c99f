// For each overlay network, a digest of all that its names (dns_names.h) are made of. Pure.
//
// While it stays the same, the names need not be made and sent again. Digests are compared only within one process.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

using ZoneDigests = std::map<std::string, std::pair<std::uint64_t, std::uint64_t>>;  // by network id

ZoneDigests zone_digests(const WantedNetwork& wanted, const NetworkIndex& index);

}  // namespace skein::mesh
