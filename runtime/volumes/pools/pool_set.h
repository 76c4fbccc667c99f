// PoolSet: the pools of this node. It runs their jobs, one at a time for a pool, and lets those in use grow.
//
// Streams run outside the jobs, so that they delay none. Threads: any but the event loop. Calls block, except run().
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "actors/ports/volume_store.h"
#include "runtime/system/gate.h"
#include "runtime/system/process.h"
#include "runtime/system/work_pool.h"
#include "runtime/volumes/backup/backup_jobs.h"
#include "runtime/volumes/pools/pool.h"
#include "runtime/volumes/volume_users.h"

namespace skein {

class Volumes;

class PoolSet {
 public:
  struct Options {
    std::string folder;  // created with the first pool
    BackupContext backups;
    Volumes& volumes;
    const VolumeUsers& users;
    const Gate& gate;  // ends programs and pauses
  };
  explicit PoolSet(Options options) : options_{std::move(options)} {}
  ~PoolSet() { stop(); }
  PoolSet(const PoolSet&) = delete;
  PoolSet& operator=(const PoolSet&) = delete;

  void run(PoolJob job, VolumeStore::Done<PoolContents> done);
  // `transfer` runs the program that reads the stream.
  using Transfer = std::function<Result<void>(const ProcessSpec&)>;
  Result<PoolContents> receive(const PoolName& name, const SnapshotOffered& offer, const Transfer& transfer);
  // The program that writes the stream.
  Result<ProcessSpec> sender(const SnapshotOffered& offer);
  Result<std::string> snapshot_folder(const std::string& id, const std::string& snapshot);
  // For a container that is about to use it: the folder with the writable data.
  Result<std::string> use(const std::string& id, std::uint64_t epoch);
  // REQUIRES a closed gate, and that no blocking call is under way.
  void stop();

 private:
  using PoolPtr = std::shared_ptr<pools::Pool>;
  Result<PoolPtr> pool_of(const PoolName& name);
  Result<PoolPtr> existing(const std::string& id);
  Result<void> in_lane(const std::string& id, const std::function<Result<void>()>& work);
  Result<PoolContents> run_now(const PoolJob& job);
  Result<void> change(const PoolPtr& pool, const PoolJob& job);
  Result<void> activate(pools::Pool& pool, const PoolJob& job);
  Result<void> check_plain_data(const pools::Pool& pool, const PoolJob& job) const;
  Result<void> activate_first(pools::Pool& pool, std::uint64_t epoch);
  std::shared_ptr<void> write_to(const PoolPtr& pool);
  void watch(const PoolPtr& pool);
  void check_space(const PoolPtr& pool, unsigned round);

  const Options options_;
  std::map<std::string, PoolPtr> pools_;  // by id; used by jobs of registry_ only
  WorkPool registry_{1};
  WorkPool workers_{8, WorkPool::Stalls::replaced};
  Lanes lanes_{workers_};
  WorkPool growth_{4, WorkPool::Stalls::replaced};
};

}  // namespace skein
