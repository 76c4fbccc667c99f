// VolumePlacePublisher: tells every node where the log has the data of volumes, and which of its old copies expire.
//
// A node gets all places only if its digest differs from the leader's, and after that the changes. So a new leader
// sends nothing, and neither does a cluster without such volumes. Pure: one owner, no threads; times are passed in.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/volume/planner_facts.h"
#include "events/domain/volume_homes.h"

namespace skein::plan {

class VolumePlacePublisher {
 public:
  explicit VolumePlacePublisher(const VolumeFacts& facts) : facts_{facts} {}

  // Each after the planner was told.
  void on_storage();
  void on_service(const ServicePtr& service, bool removed);
  void on_volume(const std::string& name) { changed_.insert({name, {}}); }
  void on_holdings(const std::string& node_id, const VolumeHoldings& holdings);

  struct Message {
    VolumePlaces places;
    std::vector<std::string> nodes;
  };
  bool has_work() const { return !changed_.empty() || !heard_.empty(); }
  std::vector<Message> plan();

  bool has_old_copies() const { return !old_copies_.empty(); }
  std::vector<OldVolumeCopy> old_copies() const;
  std::vector<Message> plan_expiry(std::int64_t now_ns) const;

 private:
  using Key = volume_homes::Key;  // without a service: a volume of the driver `skein`

  std::optional<VolumePlace> place_of(const Key& key) const;
  VolumePlaces take_changes();
  bool expires(const OldVolumeCopy& copy) const;
  bool is_in_use(const std::string& volume, const std::string& node_id) const;

  const VolumeFacts& facts_;
  StoragePtr storage_ = std::make_shared<const Storage>();
  std::map<std::string, ServicePtr> services_;  // by name; those with mounts
  std::set<Key> changed_;
  std::map<Key, VolumePlace> places_;
  std::uint64_t digest_ = 0;
  std::set<std::string> followers_;                               // ids of nodes that get the changes
  std::map<std::string, std::uint64_t> heard_;                    // the digests of nodes, until the next plan
  std::map<std::string, std::vector<OldVolumeCopy>> old_copies_;  // by node; no entry is empty
};

}  // namespace skein::plan
