// VolumeMachine: the disks and containers of one simulated machine, behind the ports VolumeStore and Executor. Its data
// outlives the daemon. The content of a volume is a list of numbered rows. For one thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/node_volumes.h"
#include "actors/ports/volume_store.h"
#include "tests/actors/test_host.h"

namespace skein::sim {

using VolumeRows = std::vector<std::uint32_t>;
class VolumeMachine;

// What the machines share.
struct VolumeWorld {
  VolumeWorld(const test::FakeNet& wires, std::uint64_t seed) : net{wires}, rng{seed} {}
  bool happens(std::uint64_t percent) { return rng.below(100) < percent; }

  const test::FakeNet& net;
  SeededRng rng;
  std::int64_t now_ns = 0;  // wall time
  std::multimap<std::int64_t, std::function<void()>> due;
  std::map<std::string, VolumeMachine*> machines;  // by node id, which is also the host
  std::uint64_t failing_percent = 0;               // of jobs on disks, and of transfers
  std::uint64_t job_ms_max = 40;
  bool has_shut_down = false;                           // a machine, since the network was last told
  std::uint64_t whole_sends = 0;                        // without a parent
  std::map<std::string, LocalMoveJob::Kind> held_jobs;  // by plain volume: such a job waits until this is removed
};

class VolumeMachine final : public VolumeStore, public Executor {
 public:
  struct Snapshot {
    HeldSnapshot held;
    VolumeRows rows;
  };
  struct Pool {
    PoolName name;
    std::uint64_t live_epoch = 0;
    VolumeRows live = {};
    std::vector<Snapshot> snapshots = {};  // by epoch and sequence
    const Snapshot* find(const std::string& snapshot) const;
    void add(Snapshot snapshot);
  };
  // A container's mount, from before its start until its end.
  struct Use {
    std::string volume;
    bool is_plain = false;
    std::uint64_t epoch = 0;
    bool is_frozen = false;
  };

  VolumeMachine(VolumeWorld& world, test::TestHost& test_host);

  void kill_daemon();
  void power_off();
  void shut_down();  // stops the containers, sends the last changes, and then powers off
  void start_daemon();
  bool runs(const std::string& task) const;
  Pool* pool_named(const std::string& volume);

  // VolumeStore
  Found found() override;
  void serve(std::shared_ptr<VolumeAuthority> authority) override { authority_ = std::move(authority); }
  void listen(bool is_needed, VolumeStore::Done<void> done) override;
  void set_places(VolumePlaces) override {}  // no standalone container runs here
  void watch_holdings(std::function<void(VolumeHoldings)>) override {}
  void save(VolumeNote note, VolumeStore::Done<void> done) override;
  void run(PoolJob job, VolumeStore::Done<PoolContents> done) override;
  void run(std::string volume, VolumeUsersJob job, VolumeStore::Done<void> done) override;
  void run(LocalMoveJob job, OnVolumeBytes on_bytes, VolumeStore::Done<void> done) override;
  void run(BackupOrder job, VolumeStore::Done<std::string> done) override;
  void greet(VolumePeer peer, VolumeGreeting greeting, std::int64_t timeout_ns,
             VolumeStore::Done<VolumeGreetingReply> done) override;
  void probe(std::string other, std::int64_t timeout_ns, std::function<void(MachineAnswer)> done) override;
  void send(VolumePeer peer, SnapshotOffered offer, OnVolumeBytes on_bytes, VolumeStore::Done<void> done) override;

  // Executor
  void prepare(PrepareRequest request, Executor::Done done) override;
  void start(const TaskId& task, Executor::Done done) override;
  void stop(const TaskId& task, Executor::Done done) override;
  void remove(const TaskId& task, Executor::Done done) override;
  void exec_health(const TaskId& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                   std::function<void(Result<int>)> done) override;
  void on_exit(std::function<void(ContainerExit)> told) override { host.executor.on_exit(std::move(told)); }
  Result<std::vector<FoundContainer>> recover() override { return host.executor.recover(); }

  test::TestHost& host;
  bool is_on = true, listens = false;
  std::int64_t daemon_since_ns = 0;
  std::map<std::string, Pool> pools;        // by volume id
  std::map<std::string, VolumeRows> plain;  // by name
  std::map<std::string, Use> uses;          // by task
  std::uint64_t freezes = 0;

 private:
  void after(std::int64_t wait_ns, std::function<void()> act);  // unless the daemon has died
  std::int64_t job_time_ns();
  template <class Value, class Work>
  void work(Work does, VolumeStore::Done<Value> done);
  template <class Value>
  VolumeStore::Done<Value> within(std::int64_t timeout_ns, VolumeStore::Done<Value> done);
  bool connects(const VolumeMachine& other) const;
  void call(const std::string& other, const std::function<void(Refusal)>& refused,
            const std::function<void(VolumeMachine&)>& arrives);
  bool is_mounted(const std::string& volume) const;
  void end_container(const std::string& task);
  PoolContents contents_of(const std::string& id) const;
  Result<void> carry_out(const PoolJob& job);
  Result<void> activate(const PoolJob& job);
  void take_snapshot(Pool& pool, HeldSnapshot held) const;
  Result<PoolContents> receive(const VolumeMachine& from, const PoolName& name, const SnapshotOffered& offer);
  void copy_plain(const LocalMoveJob& job, const VolumeStore::Done<void>& done);

  VolumeWorld& world_;
  std::shared_ptr<VolumeAuthority> authority_;
  std::map<std::string, VolumeNote> notes_;
  std::map<std::uint64_t, VolumeRows> incoming_;  // by move
  std::set<std::uint64_t> installed_, set_aside_;
  std::set<std::string> busy_pools_;
  std::uint64_t deaths_ = 0;
  struct WorldClock final : Clock {
    explicit WorldClock(const VolumeWorld& its) : world{its} {}
    WallTime now() const override { return {world.now_ns}; }
    const VolumeWorld& world;
  } clock_{world_};
  std::unique_ptr<NodeVolumes> last_changes_;  // during a shutdown
};

}  // namespace skein::sim
