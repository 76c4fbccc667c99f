// ContainerDefaults: settings of this node's containers where they have none of their own.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein {

struct ContainerDefaults {
  std::vector<Ulimit> ulimits;
  LogDriver log;  // for containers without a driver; its options also for those that name the same driver
  std::int64_t kept_output_bytes = 0, kept_output_ns = 0;  // the budget of logs/kept_output.h
  DnsConfig dns;                                           // empty parts: the node's settings
  std::int64_t shm_bytes = std::int64_t{64} << 20;
  bool init = false;
  bool no_new_privileges = false;
  std::optional<bool> private_cgroups;  // a cgroup namespace for each; unset: with cgroups v2
};

}  // namespace skein
