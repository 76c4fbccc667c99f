// VolumeHomes: which node has the data of each owned volume, by the log and by the tasks that use it.
//
// The log has the homes (events/domain/volume_homes.h). Tasks show where they must change: when the only wanted tasks
// that have started with a volume are on another node, and the home is older than their state. Such homes count at
// once, and are handed out to be logged. So an upgraded cluster gets its homes from the tasks that run, and a new
// leader finds those that the last one did not log.
//
// Keeps only tasks and services that have local volumes. One owner, no threads, no clock.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/service/slots.h"
#include "events/base/id_map.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/volume_homes.h"
#include "events/views/view.h"

namespace skein::plan {

class VolumeHomes {
 public:
  using Key = volume_homes::Key;

  explicit VolumeHomes(FindNode find_node) : find_node_{std::move(find_node)} {}

  // In any order, but a service before its tasks. A new leader passes all tasks with `seeding`, then calls seeded().
  void set_cluster(ClusterPtr cluster) { cluster_ = std::move(cluster); }
  void set_storage(StoragePtr storage);
  bool set_service(const ServicePtr& service, bool removed);  // false: it does not concern volumes
  void set_task(const TaskPtr& task, const SpecPtr& spec, bool removed, bool seeding = false);
  void seeded();
  void set_node(const std::string& id, const Node* node);  // nullptr: it was removed
  // A volume of the driver `skein` has this name, so it needs no home. `is_open`: it has adopted the data of that home.
  void driver_has(const std::string& volume, bool exists, bool is_open);

  // A node has the data of this home by an earlier log. It is logged unless this log knows better.
  void recover(const Key& key, const std::string& node_id);

  // A volume that a waiting task follows (owned_volumes.h).
  struct Followed {
    service::LocalVolume volume;
    // Its own, or else that of another service with this volume, if possible on a suitable node. No node: it has none.
    VolumeHome home;
  };
  std::vector<Followed> followed_by(const Task& task, const SpecVersion& spec,
                                    const std::function<bool(const Node&)>& suitable);

  struct Use {
    const Task* task = nullptr;
    bool is_stopping = false;  // it may write, and its service does not want it any more
    bool follows = false;
  };
  std::vector<Use> uses_of(const std::string& volume) const;  // by the tasks of all services
  // The nodes on which a volume of this name was created with mount options, so that its data may be elsewhere.
  const std::set<std::string>& nodes_mounting(const std::string& volume) const;
  bool waits() const;  // the setting volumes.wait

  struct Changes {
    std::vector<VolumeHome> seen;
    std::set<Key> forget;
  };
  bool has_changes() const { return !unlogged_.empty() || !adopted_.empty(); }
  Changes changes() const;  // for volume_homes::record

 private:
  struct User {
    TaskPtr task;
    service::LocalVolume volume;
  };
  using Users = std::map<std::string, User>;  // by task

  const VolumeHome* find(const Key& key) const;
  bool owns(const User& user) const;
  void see_unanswered(const Key& key);
  const Task* witness(const Users& users, bool has_home) const;
  void review(const Key& key);
  void see(const Key& key, const Task& task);
  const VolumeHome* shared_home(const Key& key, bool may_have_own,
                                const std::function<bool(const Node&)>& suitable) const;
  void note_home(const Key& key, const Node& node, std::uint64_t index);
  void make_room(Changes& changes) const;

  FindNode find_node_;
  ClusterPtr cluster_ = std::make_shared<const Cluster>();
  StoragePtr storage_ = std::make_shared<const Storage>();
  IdMap<ServicePtr> services_;               // by id
  std::map<std::string, ServicePtr> named_;  // the same, by name
  std::set<std::string> node_ids_;
  std::map<Key, Users> users_;                                  // no entry is empty
  std::map<std::string, std::set<Key>> by_service_;             // the keys of users_, by the name of the service
  std::map<Key, VolumeHome> unlogged_;                          // index: the revision of the task that shows it
  std::map<std::string, std::set<std::string>> mounting_;       // node ids, by volume
  std::map<std::string, std::vector<std::string>> mounted_on_;  // the same, by node
  std::set<std::string> of_driver_;
  std::set<Key> adopted_;  // homes that are to be forgotten
};

}  // namespace skein::plan
