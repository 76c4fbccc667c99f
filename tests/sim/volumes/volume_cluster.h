// VolumeCluster: three managers and two workers with simulated disks, a service "db" on the volume "data" of the driver
// skein, a service "app" on the plain volume "files", and a client that writes a numbered row to every container that
// runs and is not frozen. The checks compare what the client was told with what is on the disks.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/actors/test_swarm.h"
#include "tests/sim/volumes/volume_machine.h"

namespace skein::sim {

class VolumeCluster {
 public:
  using Time = std::chrono::milliseconds;
  static constexpr Time kPeriod{1000}, kInterval{2000};
  struct Plan {
    std::uint64_t seed = 1;
    int copies = 2;
    bool on_workers = false;  // only they run the services
    bool starts_first = false;
    bool accepts_loss = true;  // max-loss=5m
  };
  struct Row {
    std::int64_t at_ns = 0;
    std::uint64_t epoch = 0;
  };

  explicit VolumeCluster(Plan plan);
  ~VolumeCluster();

  void pass(Time time);
  bool pass_until(const std::function<bool()>& so, Time at_most);
  void submit(Command command);  // if a manager leads; the outcome does not matter
  Outcome give(Command command);
  void set_availability(const VolumeMachine& machine, NodeSpec::Availability availability);
  void update(const std::string& service);

  void cut(const VolumeMachine& from, const VolumeMachine& to);  // one way
  void cut_off(const VolumeMachine& machine);
  void power_off(VolumeMachine& machine);
  void start(VolumeMachine& machine);
  void mend_network();
  // Restarts the daemon with a protected snapshot of "data" that another log has asked for. Returns its name.
  std::string add_unlisted_snapshot(VolumeMachine& machine, std::uint64_t number);
  void heal();  // ends all faults and drains

  // By the records that are committed.
  const View& view();
  ClusterVolume volume();
  VolumeMachine& machine(const std::string& node_id) { return *world.machines.at(node_id); }
  VolumeMachine* leader();
  VolumeMachine* writer(const std::string& volume_name);  // nullptr: there is none
  bool has_standbys();

  std::string unsettled();  // why the cluster has not converged; empty: it has
  bool settle(Time at_most = Time{120'000});
  void check_rows();  // of a cluster that has converged
  std::string story() const;
  void note(const std::string& what);

  test::TestSwarm swarm;
  VolumeWorld world;
  std::vector<std::unique_ptr<VolumeMachine>> machines;
  bool client_writes = true;
  std::vector<test::Told> forced;                  // failovers by a user, to a copy whose lease the owner may not need
  std::vector<Row> rows;                           // of "data", by number
  std::map<std::uint64_t, VolumeOpened> openings;  // by epoch
  std::map<std::string, std::uint64_t> counts;     // of what has happened
  std::map<std::string, std::int64_t> longest_pause_ns;  // by volume
  std::string violation;                                 // the first

 private:
  void deploy(const std::string& service, const std::string& volume_name, const std::string& driver);
  void write_rows();
  void write_row(VolumeMachine& to, const VolumeMachine::Use& use);
  void violate(const std::string& rule);
  void follow(const Event& event);
  void check_snapshot_before_update(const Event& event);
  void check_found_snapshot(const Event& event);
  void apply_cuts();

  Plan plan_;
  std::int64_t began_ns_ = 0, next_row_ns_ = 0;
  std::uint64_t written_epoch_ = 0;  // the highest
  std::uint32_t plain_rows_ = 0;
  std::map<std::string, std::int64_t> written_ns_;  // by volume
  std::set<std::pair<std::string, std::string>> cuts_;
  View view_;
  std::uint64_t logged_epoch_ = 0;
  std::uint64_t saved_before_ = 0;  // the data from before older specs has a snapshot, needs none, or a job has failed
  std::set<std::string> unlisted_, taken_;  // names of snapshots: of another log; listed as taken by this one
  std::vector<std::string> story_;
};

Command move_to(VolumeCluster& cluster, const VolumeMachine& to);

}  // namespace skein::sim
