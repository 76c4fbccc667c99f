// What services use: secrets, configs, networks and volumes. Pure.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein {

struct ServiceUse {
  Aggregate kind = Aggregate::unknown;
  std::vector<std::string> names;  // it uses the first object that has one of these names or ids
};
std::vector<ServiceUse> uses_of(const Service& service);  // without volumes

// A mount of a named volume that is no cluster volume.
struct NodeVolumeUse {
  std::string name;  // as the spec has it, so it may be a template
  std::string driver;
  std::string service_id;
  std::set<std::string> homes;    // host names of the nodes on which the log has placed it
  std::set<std::string> left_on;  // and of those on which data was left behind
};
struct VolumeUses {
  std::map<std::string, std::set<std::string>> of_cluster_volumes;  // ids of services, by the volume's name
  std::vector<NodeVolumeUse> of_node_volumes;
};
VolumeUses volume_uses(const std::vector<ServicePtr>& services, const std::vector<Object>& cluster_volumes,
                       const Storage& storage);

}  // namespace skein
