// ClusterUpgrade: once all managers run this release, gives each setting that nobody has set its safe value.
// Before that, it labels the nodes whose part as entry nodes would change. Part of the leader's parent actor.
#pragma once
#include <cstdint>
#include <set>
#include <string>

#include "actors/leader/admission.h"
#include "actors/leader/command_parts.h"

namespace skein {

class ClusterUpgrade {
 public:
  ClusterUpgrade(const CommandParts& parts, const Admission& admission) : parts_{parts}, admission_{admission} {}

  void follow(std::uint64_t index);  // after the admission has followed that record

 private:
  bool label_entry_nodes(std::uint64_t index);  // true: all have their labels

  const CommandParts& parts_;
  const Admission& admission_;
  std::set<std::string> asked_;  // ids of nodes
  bool is_done_ = false;
};

}  // namespace skein
