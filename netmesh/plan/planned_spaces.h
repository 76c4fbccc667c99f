// PlannedSpaces: the namespaces as they will be once the steps planned so far are carried out.
//
// Points into what was seen, and copies a namespace at its first edit. A copy has `neighbours`, not `peers`.
#pragma once
#include <map>
#include <string>
#include <utility>

#include "netmesh/plan/netns.h"
#include "netmesh/plan/overlay_peers.h"

namespace skein::mesh {

class PlannedSpaces {
 public:
  explicit PlannedSpaces(const std::map<std::string, SeenNetns>& seen) {
    for (const auto& [name, space] : seen) all_.emplace_hint(all_.end(), name, &space);
  }
  PlannedSpaces(const PlannedSpaces&) = delete;
  PlannedSpaces& operator=(const PlannedSpaces&) = delete;

  const std::map<std::string, const SeenNetns*>& all() const { return all_; }
  bool contains(const std::string& name) const { return all_.contains(name); }
  // Empty if there is no such namespace. The result need not show later edits.
  const SeenNetns& operator[](const std::string& name) const {
    const auto found = all_.find(name);
    return found == all_.end() ? empty_ : *found->second;
  }

  SeenNetns& edit(const std::string& name) {
    SeenNetns& copy = edited_.try_emplace(name, (*this)[name]).first->second;
    if (copy.peers) copy.neighbours = neighbours_of(*std::exchange(copy.peers, {}));
    all_[name] = &copy;
    return copy;
  }
  void erase(const std::string& name) {
    all_.erase(name);
    edited_.erase(name);
  }

 private:
  std::map<std::string, const SeenNetns*> all_;
  std::map<std::string, SeenNetns> edited_;
  const SeenNetns empty_{};
};

}  // namespace skein::mesh
