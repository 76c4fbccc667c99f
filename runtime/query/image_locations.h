// Asks the nodes of a swarm which images they have at this moment. The questions go through the leader, like logs.
//
// Threads: any but an actor's; blocks until all nodes have answered, or for kImageLocationsWait.
#pragma once
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"

namespace skein {

inline constexpr std::chrono::seconds kImageLocationsWait{5};
inline constexpr std::size_t kImagesAskedMax = 1000;

struct ImageLocation {
  std::string node_id;
  std::string image_id;
  bool from_registry = false;  // the node knows a digest of it at a registry
  bool supplies = true;        // other nodes can get it from this one
  WallTime own_since = {};     // as Image has it, for the name that was asked
  std::string architecture = {};
};

struct ImageLocations {
  std::map<std::string, std::vector<ImageLocation>> of;  // by what was asked; an entry for each, sorted by node
  std::vector<std::string> silent;                       // ids of nodes that are down or did not answer
};

// `references`: names or ids of images. Refused: there are more than kImagesAskedMax.
Result<ImageLocations> locate_images(Gateway& gateway, const std::vector<std::string>& references);
Result<ImageLocations> locate_images(Gateway& gateway, const std::vector<std::string>& references,
                                     const std::vector<NodePtr>& nodes);  // asks only these

}  // namespace skein
