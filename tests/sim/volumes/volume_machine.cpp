#include "tests/sim/volumes/volume_machine.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace skein::sim {
namespace {

constexpr std::int64_t kMillisecondNs = 1'000'000;
constexpr std::int64_t kTransferTimeoutNs = 4 * kSecondNs;
const Refusal kDiskFailed{Errc::fault, "the disk has failed"};
const Refusal kStillMounted{Errc::conflict, "a container has the volume"};
const Refusal kNoConnection{Errc::unavailable, "the other node does not answer"};

}  // namespace

const VolumeMachine::Snapshot* VolumeMachine::Pool::find(const std::string& snapshot) const {
  const auto found = std::ranges::find_if(snapshots, [&](const Snapshot& one) { return one.held.name() == snapshot; });
  return found == snapshots.end() ? nullptr : &*found;
}

void VolumeMachine::Pool::add(Snapshot snapshot) {
  CHECK(find(snapshot.held.name()) == nullptr, "the pool has " + snapshot.held.name() + " already");
  snapshots.push_back(std::move(snapshot));
  std::ranges::sort(snapshots, {}, [](const Snapshot& one) {
    return std::pair{one.held.epoch(), one.held.sequence()};
  });
}

// ---- the machine ---------------------------------------------------------------------------------------------------

VolumeMachine::VolumeMachine(VolumeWorld& world, test::TestHost& test_host) : host{test_host}, world_{world} {
  host.volumes = this;
  host.runs_tasks = this;
  world_.machines[host.id()] = this;
}

void VolumeMachine::kill_daemon() {
  host.kill();
  last_changes_.reset();
  ++deaths_;
  listens = false;
  busy_pools_.clear();
  std::erase_if(uses, [&](const auto& use) { return !runs(use.first); });
}

void VolumeMachine::power_off() {
  kill_daemon();
  is_on = false;
  while (!uses.empty()) end_container(uses.begin()->first);
}

void VolumeMachine::shut_down() {
  if (!is_on) return;
  power_off();
  is_on = true;
  const NodeVolumes::Thread thread{[this](std::function<void()> act) { after(0, std::move(act)); },
                                   std::bind_front(&VolumeMachine::after, this), [this] { return world_.now_ns; }};
  last_changes_ = std::make_unique<NodeVolumes>(host.id(), *this, clock_, thread);
  last_changes_->shut_down([this] {
    after(0, [this] {
      power_off();
      world_.has_shut_down = true;
    });
  });
}

void VolumeMachine::start_daemon() {
  if (last_changes_) power_off();
  is_on = true;
  if (host.up()) return;
  daemon_since_ns = world_.now_ns;
  host.start(test::TestHost::Start::joins);
}

void VolumeMachine::after(std::int64_t wait_ns, std::function<void()> act) {
  world_.due.emplace(world_.now_ns + wait_ns, [this, deaths = deaths_, act = std::move(act)] {
    if (deaths == deaths_) act();
  });
}

std::int64_t VolumeMachine::job_time_ns() {
  return static_cast<std::int64_t>(1 + world_.rng.below(world_.job_ms_max)) * kMillisecondNs;
}

// The daemon may die before the work, or between the work and the answer. A job that fails may have done its work.
template <class Value, class Work>
void VolumeMachine::work(Work does, VolumeStore::Done<Value> done) {
  after(job_time_ns(), [this, does = std::move(does), done = std::move(done)] {
    const bool fails = world_.happens(world_.failing_percent);
    Result<Value> result = kDiskFailed;
    if (!fails || world_.happens(30)) result = does();
    after(job_time_ns(), [done, result = fails ? Result<Value>{kDiskFailed} : result] { done(result); });
  });
}

// ---- containers ----------------------------------------------------------------------------------------------------

bool VolumeMachine::runs(const std::string& task) const {
  const auto found = host.executor.containers.find(task);
  return found != host.executor.containers.end() && found->second.running;
}

bool VolumeMachine::is_mounted(const std::string& volume) const {
  return std::ranges::any_of(uses, [&](const auto& use) { return use.second.volume == volume; });
}

void VolumeMachine::end_container(const std::string& task) {
  if (runs(task)) host.executor.exit(task, 137);
  uses.erase(uses.find(task));
}

void VolumeMachine::prepare(PrepareRequest request, Executor::Done done) {
  host.executor.prepare(std::move(request), std::move(done));
}

void VolumeMachine::start(const TaskId& task, Executor::Done done) {
  if (runs(task.str())) return host.executor.start(task, std::move(done));
  const auto& mounts = host.executor.containers.at(task.str()).task->spec().container().mounts();
  if (mounts.empty()) return host.executor.start(task, std::move(done));
  const Mount& mount = mounts[0];
  uses[task.str()] = {mount.source(), mount.volume_driver().empty()};
  const auto resume = [this, task, done = std::move(done)](const Result<std::uint64_t>& epoch) {
    after(job_time_ns(), [this, task, done, epoch] {
      const auto use = uses.find(task.str());
      if (use == uses.end()) return done(Refusal{Errc::fault, "the container was stopped while it started"});
      if (!epoch) {
        uses.erase(use);
        return done(epoch.refusal());
      }
      use->second.epoch = *epoch;
      host.executor.start(task, done);
    });
  };
  if (uses[task.str()].is_plain) return resume(std::uint64_t{0});
  after(0, [this, resume, name = mount.source()] { authority_->may_mount(name, resume); });
}

void VolumeMachine::stop(const TaskId& task, Executor::Done done) {
  after(4 * job_time_ns(), [this, task, done = std::move(done)] {
    uses.erase(task.str());
    if (!host.executor.containers.contains(task.str())) return done(ContainerInfo{});
    host.executor.stop(task, done);
  });
}

void VolumeMachine::remove(const TaskId& task, Executor::Done done) {
  uses.erase(task.str());
  host.executor.remove(task, std::move(done));
}

void VolumeMachine::exec_health(const TaskId& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                                std::function<void(Result<int>)> done) {
  host.executor.exec_health(task, std::move(argv), timeout_ms, std::move(done));
}

void VolumeMachine::run(std::string volume, VolumeUsersJob job, VolumeStore::Done<void> done) {
  after(10 * kMillisecondNs, [this, volume = std::move(volume), job, done = std::move(done)] {
    std::vector<std::string> killed;
    for (auto& [task, use] : uses) {
      if (use.volume != volume || !runs(task)) continue;
      if (job == VolumeUsersJob::freeze && !std::exchange(use.is_frozen, true)) ++freezes;
      if (job == VolumeUsersJob::thaw) use.is_frozen = false;
      if (job == VolumeUsersJob::kill) killed.push_back(task);
    }
    for (const std::string& task : killed) end_container(task);
    done({});
  });
}

// ---- pools ---------------------------------------------------------------------------------------------------------

VolumeStore::Found VolumeMachine::found() {
  Found there;
  for (const auto& [id, pool] : pools) there.pools.push_back(pool.name);
  for (const auto& [id, note] : notes_) there.notes.push_back(note);
  return there;
}

VolumeMachine::Pool* VolumeMachine::pool_named(const std::string& volume) {
  for (auto& [id, pool] : pools)
    if (pool.name.name == volume) return &pool;
  return nullptr;
}

void VolumeMachine::save(VolumeNote note, VolumeStore::Done<void> done) {
  const auto does = [this, note = std::move(note)] {
    notes_[note.order().volume().id()] = note;
    return Result<void>{};
  };
  work<void>(does, std::move(done));
}

void VolumeMachine::run(BackupOrder, VolumeStore::Done<std::string> done) {
  after(0, [done = std::move(done)] { done(Refusal{Errc::unimplemented, "the simulation has no repository"}); });
}

PoolContents VolumeMachine::contents_of(const std::string& id) const {
  const auto found = pools.find(id);
  if (found == pools.end()) return {};
  const Pool& pool = found->second;
  PoolContents contents;
  contents.exists = true;
  contents.live_epoch = pool.live_epoch;
  contents.live_changed = pool.live_epoch != 0 && (pool.snapshots.empty() || pool.snapshots.back().rows != pool.live);
  for (const Snapshot& snapshot : pool.snapshots) contents.snapshots.push_back(snapshot.held);
  contents.pool_bytes = 1U << 30U;
  return contents;
}

void VolumeMachine::run(PoolJob job, VolumeStore::Done<PoolContents> done) {
  const std::string id = job.pool.id;
  CHECK(busy_pools_.insert(id).second, "two jobs run on one pool");
  const auto does = [this, job = std::move(job)]() -> Result<PoolContents> {
    const Result<void> result = carry_out(job);
    return result ? Result<PoolContents>{contents_of(job.pool.id)} : result.refusal();
  };
  work<PoolContents>(does, [this, id, done = std::move(done)](Result<PoolContents> result) {
    busy_pools_.erase(id);
    done(std::move(result));
  });
}

void VolumeMachine::take_snapshot(Pool& pool, HeldSnapshot held) const {
  const Snapshot* const newest = pool.snapshots.empty() ? nullptr : &pool.snapshots.back();
  held.set_epoch(pool.live_epoch);
  held.set_sequence(newest != nullptr ? newest->held.sequence() + 1 : 1);
  held.set_at_ns(world_.now_ns);
  held.set_changed_at_ns(newest != nullptr && newest->rows == pool.live ? newest->held.changed_at_ns() : world_.now_ns);
  pool.add({std::move(held), pool.live});
}

Result<void> VolumeMachine::activate(const PoolJob& job) {
  Pool& pool = pools.try_emplace(job.pool.id, Pool{job.pool}).first->second;
  CHECK((pool.live_epoch != 0) == job.keeps_live, "activate does not fit the writable data");
  if (!job.source.snapshot().empty()) {
    const Snapshot* const source = pool.find(job.source.snapshot());
    if (source == nullptr) return Refusal{Errc::not_found, "the pool has no snapshot " + job.source.snapshot()};
    pool.live = source->rows;
  }
  pool.live_epoch = job.epoch;
  return {};
}

Result<void> VolumeMachine::carry_out(const PoolJob& job) {
  using Kind = PoolJob::Kind;
  if (job.kind == Kind::look) return {};
  if (job.kind == Kind::activate) return activate(job);
  const bool needs_unused = job.needs_unused || job.kind == Kind::retire || job.kind == Kind::discard;
  if (needs_unused && is_mounted(job.pool.name)) return kStillMounted;
  if (job.kind == Kind::discard) {
    pools.erase(job.pool.id);
    notes_.erase(job.pool.id);
    return {};
  }
  Pool& pool = pools.at(job.pool.id);
  const auto equals_live = [&](const Snapshot& snapshot) { return snapshot.rows == pool.live; };
  if (job.kind == Kind::drop) {
    std::erase_if(pool.snapshots, [&](const Snapshot& one) { return std::ranges::count(job.names, one.held.name()); });
    return {};
  }
  CHECK(pool.live_epoch != 0, "the pool has no writable data");
  const bool is_unchanged = !pool.snapshots.empty() && pool.snapshots.back().held.epoch() == pool.live_epoch &&
                            equals_live(pool.snapshots.back());
  if (!job.snapshot.name().empty() && !(job.only_if_changed && is_unchanged)) take_snapshot(pool, job.snapshot);
  if (job.kind == Kind::snapshot) return {};
  if (std::ranges::none_of(pool.snapshots, equals_live)) return Refusal{Errc::conflict, "no snapshot has the data"};
  pool.live_epoch = 0;
  pool.live.clear();
  return {};
}

// ---- other machines ------------------------------------------------------------------------------------------------

void VolumeMachine::listen(bool is_needed, VolumeStore::Done<void> done) {
  after(job_time_ns(), [this, is_needed, done = std::move(done)] {
    listens = is_needed;
    done({});
  });
}

bool VolumeMachine::connects(const VolumeMachine& other) const {
  return is_on && other.is_on && world_.net.reaches(host.id(), other.host.id()) &&
         world_.net.reaches(other.host.id(), host.id());
}

// Passes on the first answer, or the timeout.
template <class Value>
VolumeStore::Done<Value> VolumeMachine::within(std::int64_t timeout_ns, VolumeStore::Done<Value> done) {
  const auto once = [done = std::make_shared<VolumeStore::Done<Value>>(std::move(done))](Result<Value> result) {
    if (*done) std::exchange(*done, nullptr)(std::move(result));
  };
  after(timeout_ns, [once] { once(kNoConnection); });
  return [this, deaths = deaths_, once](Result<Value> result) {
    if (deaths == deaths_) after(kMillisecondNs, [once, result = std::move(result)] { once(result); });
  };
}

void VolumeMachine::call(const std::string& other, const std::function<void(Refusal)>& refused,
                         const std::function<void(VolumeMachine&)>& arrives) {
  if (other.empty()) return;  // a node that was removed
  after(kMillisecondNs, [this, &peer = *world_.machines.at(other), refused, arrives] {
    if (!connects(peer)) return;
    if (!peer.listens || !peer.authority_) return refused({Errc::unavailable, "connection refused"});
    arrives(peer);
  });
}

void VolumeMachine::greet(VolumePeer peer, VolumeGreeting greeting, std::int64_t timeout_ns,
                          VolumeStore::Done<VolumeGreetingReply> done) {
  const auto answer = within<VolumeGreetingReply>(timeout_ns, std::move(done));
  call(peer.host, answer, [this, greeting = std::move(greeting), answer](VolumeMachine& other) {
    other.authority_->greeted(host.id(), greeting, answer);
  });
}

void VolumeMachine::probe(std::string other, std::int64_t timeout_ns, std::function<void(MachineAnswer)> done) {
  const bool answers = connects(*world_.machines.at(other));
  after(answers ? kMillisecondNs : timeout_ns,
        [answers, done = std::move(done)] { done(answers ? MachineAnswer::answers : MachineAnswer::silent); });
}

Result<PoolContents> VolumeMachine::receive(const VolumeMachine& from, const PoolName& name,
                                            const SnapshotOffered& offer) {
  const auto sent = from.pools.find(name.id);
  const bool is_sending = from.host.up() || from.last_changes_ != nullptr;
  if (!connects(from) || !is_sending || sent == from.pools.end()) return kNoConnection;
  const Snapshot* const snapshot = sent->second.find(offer.snapshot().name());
  if (snapshot == nullptr) return Refusal{Errc::not_found, "the sender lacks the snapshot"};
  Pool& pool = pools.try_emplace(name.id, Pool{name}).first->second;
  if (!offer.parent().empty()) {
    const Snapshot* const mine = pool.find(offer.parent());
    const Snapshot* const theirs = sent->second.find(offer.parent());
    if (mine == nullptr || theirs == nullptr) return Refusal{Errc::not_found, "a node lacks the parent"};
    CHECK(mine->rows == theirs->rows, "two snapshots have the name " + offer.parent());
  }
  world_.whole_sends += offer.parent().empty() ? 1U : 0U;
  pool.add(*snapshot);
  return contents_of(name.id);
}

void VolumeMachine::send(VolumePeer peer, SnapshotOffered offer, OnVolumeBytes, VolumeStore::Done<void> done) {
  const auto answer = within<void>(kTransferTimeoutNs, std::move(done));
  call(peer.host, answer, [this, offer = std::move(offer), answer](VolumeMachine& other) {
    other.authority_->may_receive(host.id(), offer, [this, &other, offer, answer](const Result<PoolName>& name) {
      if (!name) return answer(name.refusal());
      other.work<PoolContents>([this, &other, name, offer] { return other.receive(*this, *name, offer); },
                               [this, &other, offer, answer](const Result<PoolContents>& contents) {
                                 other.authority_->received(offer, contents);
                                 if (connects(other)) answer(contents ? Result<void>{} : contents.refusal());
                               });
    });
  });
}

// ---- plain volumes -------------------------------------------------------------------------------------------------

void VolumeMachine::copy_plain(const LocalMoveJob& job, const VolumeStore::Done<void>& done) {
  const auto answer = within<void>(kTransferTimeoutNs, done);
  const VolumeMove& move = job.order.move();
  const bool is_last = job.kind == LocalMoveJob::Kind::last_copy;
  if (is_last && is_mounted(move.volume())) return answer(kStillMounted);
  call(job.order.to_host(), answer, [this, move, is_last, answer](VolumeMachine& other) {
    const auto does = [this, &other, move, is_last]() -> Result<void> {
      if (!connects(other) || !host.up()) return kNoConnection;
      if (!plain.contains(move.volume())) return Refusal{Errc::not_found, "there is no such volume"};
      other.incoming_[move.index()] = plain.at(move.volume());
      return is_last && is_mounted(move.volume()) ? Result<void>{kStillMounted} : Result<void>{};
    };
    other.authority_->may_receive_local(host.id(), move.index(), [&other, does, answer](const Result<VolumeMove>& may) {
      may ? other.work<void>(does, answer) : answer(may.refusal());
    });
  });
}

void VolumeMachine::run(LocalMoveJob job, OnVolumeBytes, VolumeStore::Done<void> done) {
  using Kind = LocalMoveJob::Kind;
  const auto held = world_.held_jobs.find(job.order.move().volume());
  if (held != world_.held_jobs.end() && held->second == job.kind)
    return after(100 * kMillisecondNs, [this, job, done] { run(job, {}, done); });
  if (job.kind == Kind::copy || job.kind == Kind::last_copy) return copy_plain(job, done);
  const auto does = [this, kind = job.kind, move = job.order.move()]() -> Result<void> {
    if (kind == Kind::install && !installed_.contains(move.index())) {
      if (!incoming_.contains(move.index())) return Refusal{Errc::not_found, "there is no copy"};
      if (is_mounted(move.volume())) return kStillMounted;
      plain[move.volume()] = incoming_.at(move.index());
      installed_.insert(move.index());
    }
    if (kind == Kind::set_aside && set_aside_.insert(move.index()).second) plain.erase(move.volume());
    incoming_.erase(move.index());
    return {};
  };
  work<void>(does, std::move(done));
}

}  // namespace skein::sim
