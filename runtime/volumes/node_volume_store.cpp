#include "runtime/volumes/node_volume_store.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/system/host_address.h"
#include "runtime/system/published.h"
#include "runtime/system/watcher.h"
#include "runtime/volumes/ask_authority.h"
#include "runtime/volumes/backup/backup_jobs.h"
#include "runtime/volumes/backup/backup_relay.h"
#include "runtime/volumes/backup/plain_volumes.h"
#include "runtime/volumes/cluster_volume_source.h"
#include "runtime/volumes/local/local_moves.h"
#include "runtime/volumes/local/node_holdings.h"
#include "runtime/volumes/peers/probe_machine.h"
#include "runtime/volumes/pools/pool_programs.h"
#include "runtime/volumes/pools/pool_set.h"
#include "runtime/volumes/pools/subvolumes.h"
#include "runtime/volumes/pools/zero_writes.h"

namespace skein {
namespace {

constexpr const char* kNoteSuffix = ".note";
// A greeting to a machine that is off keeps its thread until its timeout, and must not delay another.
constexpr std::size_t kLeaseCallsMax = 8192;
constexpr std::size_t kLeaseStackBytes = std::size_t{512} << 10;

class DiskVolumeStore final : public NodeVolumeStore {
 public:
  explicit DiskVolumeStore(Options options) : options_{std::move(options)} { discard_cluster_backup(backup_scratch_); }
  ~DiskVolumeStore() override { DiskVolumeStore::stop(); }
  DiskVolumeStore(const DiskVolumeStore&) = delete;
  DiskVolumeStore& operator=(const DiskVolumeStore&) = delete;

  Found found() override;
  void serve(std::shared_ptr<VolumeAuthority> authority) override;
  void listen(bool is_needed, Done<void> done) override;
  void set_places(VolumePlaces places) override { holdings_.set_places(std::move(places)); }
  void watch_holdings(std::function<void(VolumeHoldings)> on_change) override { holdings_.watch(std::move(on_change)); }
  void save(VolumeNote note, Done<void> done) override;
  void run(PoolJob job, Done<PoolContents> done) override;
  void run(std::string volume, VolumeUsersJob job, Done<void> done) override;
  void run(LocalMoveJob job, OnVolumeBytes on_bytes, Done<void> done) override;
  void run(BackupOrder job, Done<std::string> done) override;
  void greet(VolumePeer peer, VolumeGreeting greeting, std::int64_t timeout_ns,
             Done<VolumeGreetingReply> done) override;
  void probe(std::string host, std::int64_t timeout_ns, std::function<void(MachineAnswer)> done) override;
  void send(VolumePeer peer, SnapshotOffered offer, OnVolumeBytes on_bytes, Done<void> done) override;
  void stop() override;

 private:
  // Runs `work` on a thread of `pool`. A failure that stop() may have caused is not reported.
  template <class Value, class Work>
  void answer(WorkPool& pool, Done<Value> done, Work work) {
    pool.post([this, done = std::move(done), work = std::move(work)] {
      const Gate::Pass pass = gate_->enter();
      if (!pass) return;
      Result<Value> result = caught(work);
      if (!gate_->is_closed()) done(std::move(result));
    });
  }
  Volumes& volumes() const { return options_.executor.volumes(); }
  std::shared_ptr<VolumeAuthority> authority() const { return *authority_.get(); }
  std::string note_path(const std::string& id) const { return notes_ + "/" + id + kNoteSuffix; }
  Result<void> write_note(const VolumeNote& note) const;
  BackupContext backup_context() {
    return {backup_scratch_, {}, options_.write_manager_backup, {}, options_.is_drill(), &peers_};
  }
  Result<void> open_port();
  Result<void> relay(VolumeAuthority& actor, const IncomingTransfer& transfer);
  Result<void> take_transfer(const IncomingTransfer& transfer);
  std::vector<LocalMoves::User> users_of_plain(const std::string& volume) const;

  const Options options_;
  const std::string notes_ = volume_notes_folder(options_.data_root);
  const std::string backup_scratch_ = options_.data_root + "/backup";
  const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
  Published<std::shared_ptr<VolumeAuthority>> authority_{nullptr};
  VolumeUsers users_{options_.executor.directory(), options_.executor.live(), volumes(), *gate_};
  VolumePeerClient peers_{options_.credentials};
  PoolSet pools_{
      {pools::folder_in(options_.data_root), {backup_scratch_, {}, {}, {}, false, &peers_}, volumes(), users_, *gate_}};
  LocalMoves moves_{{options_.data_root + "/volumes", volumes(), peers_,
                     [this](const std::string& volume) { return users_of_plain(volume); }}};
  const PlainVolumeBackups plain_{{options_.data_root + "/volumes", backup_scratch_, options_.node_id, volumes(),
                                   users_, options_.executor.live(), *gate_}};
  NodeHoldings holdings_{volumes(), options_.node_id};
  std::unique_ptr<VolumePeerServer> server_;  // used by jobs of port_ only
  std::set<std::string> relaying_;            // keys of orders; the event loop owns it
  WorkPool port_{1}, notes_writer_{1}, plain_storer_{1}, plain_fetcher_{1};
  WorkPool streams_{8, WorkPool::Stalls::replaced};
  WorkPool leases_{kLeaseCallsMax, WorkPool::Stalls::kept, {std::chrono::seconds{5}, kLeaseStackBytes}};
  WorkPool user_jobs_{16, WorkPool::Stalls::replaced};
  Lanes user_lanes_{user_jobs_};
};

void DiskVolumeStore::stop() {
  if (gate_->is_closed()) return;  // the driver may have the next store already
  gate_->refuse();
  serve(nullptr);
  holdings_.stop();
  moves_.stop();
  peers_.stop();
  port_.close();
  server_.reset();
  gate_->close();
  user_lanes_.wait_until_idle();
  users_.stop();
  pools_.stop();
  for (WorkPool* pool : {&streams_, &leases_, &user_jobs_, &notes_writer_, &plain_storer_, &plain_fetcher_})
    pool->close();
}

// ---- notes ---------------------------------------------------------------------------------------------------------

VolumeStore::Found DiskVolumeStore::found() {
  Found found{pools::pools_in(pools::folder_in(options_.data_root)), {}};
  for (const std::string& name : pools::names_in(notes_)) {
    if (!name.ends_with(kNoteSuffix)) continue;
    VolumeNote note;
    if (note.ParseFromString(read_text(notes_ + "/" + name)) && note.order().volume().id() + kNoteSuffix == name)
      found.notes.push_back(std::move(note));
    else
      spdlog::error("volumes: note is damaged, the volume waits for the leader file={:?}", notes_ + "/" + name);
  }
  for (const std::chrono::hours delay : {std::chrono::hours{0}, std::chrono::hours{25}})
    streams_.post_after(delay, [this] { moves_.remove_leftovers(); });
  plain_storer_.post([this] { plain_.discard_copy(); });
  plain_fetcher_.post([this] { plain_.discard_fetch(); });
  return found;
}

Result<void> DiskVolumeStore::write_note(const VolumeNote& note) const {
  const std::string& id = note.order().volume().id();
  if (!pools::is_plain_name(id)) return invalid("the id of the volume cannot be part of a file's name");
  std::error_code ignored;  // replace_file() reports it
  if (std::filesystem::create_directory(notes_, ignored)) {
    const UniqueFd parent = pools::open_folder(std::filesystem::path{notes_}.parent_path());
    if (!parent || ::fsync(parent.get()) != 0) return pools::cannot("flush the folder of " + notes_);
  }
  return replace_file(note_path(id), note.SerializeAsString());
}

void DiskVolumeStore::save(VolumeNote note, Done<void> done) {
  answer(notes_writer_, std::move(done), [this, note = std::move(note)] { return write_note(note); });
}

// ---- jobs ----------------------------------------------------------------------------------------------------------

// The note is deleted last, so that a discard that was interrupted is repeated.
void DiskVolumeStore::run(PoolJob job, Done<PoolContents> done) {
  const Gate::Pass pass = gate_->enter();
  if (!pass) return;
  if (job.kind != PoolJob::Kind::discard) return pools_.run(std::move(job), std::move(done));
  pools_.run(job, [this, pool = job.pool, done = std::move(done)](const Result<PoolContents>& contents) {
    answer(notes_writer_, done, [this, pool, contents] {
      if (!contents) return contents;
      ::unlink(note_path(pool.id).c_str());
      volumes().forget_built_in(pool.name);
      return contents;
    });
  });
}

void DiskVolumeStore::run(std::string volume, VolumeUsersJob job, Done<void> done) {
  const Gate::Pass pass = gate_->enter();
  if (!pass) return;
  user_lanes_.post(volume, [this, volume, job, done = std::move(done)](const Lanes::Turn&) {
    const Result<void> result = caught([&] { return users_.run(volume, job); });
    if (!gate_->is_closed()) done(result);
  });
}

std::vector<LocalMoves::User> DiskVolumeStore::users_of_plain(const std::string& volume) const {
  std::vector<LocalMoves::User> users;
  for (const ContainerRecord& one : users_.of_plain(volume)) users.push_back({one.name, is_standalone(one)});
  return users;
}

void DiskVolumeStore::run(LocalMoveJob job, OnVolumeBytes on_bytes, Done<void> done) {
  answer(streams_, std::move(done),
         [this, job = std::move(job), on_bytes = std::move(on_bytes)] { return moves_.run(job, on_bytes); });
}

void DiskVolumeStore::run(BackupOrder job, Done<std::string> done) {
  const BackupOrder::Kind kind = job.kind();
  WorkPool& pool = kind == BackupOrder::PLAIN ? plain_storer_ : kind == BackupOrder::FETCH ? plain_fetcher_ : streams_;
  answer(pool, std::move(done), [this, job = std::move(job)]() -> Result<std::string> {
    BackupContext context = backup_context();
    if (job.kind() == BackupOrder::FETCH) {
      const Result<void> fetched = plain_.fetch(job, context);
      return fetched ? Result<std::string>{std::string{}} : fetched.refusal();
    }
    if (job.kind() == BackupOrder::PLAIN) return plain_.store(job, std::move(context));
    if (job.kind() == BackupOrder::CLUSTER && options_.images) context.images = options_.images(*gate_);
    if (job.kind() == BackupOrder::VOLUME) {
      const Result<std::string> folder = pools_.snapshot_folder(job.volume_id(), job.snapshot());
      if (!folder) return folder.refusal();
      context.snapshot = *folder;
    }
    return run_backup_order(job, context, *gate_);
  });
}

// ---- calling other nodes -------------------------------------------------------------------------------------------

void DiskVolumeStore::greet(VolumePeer peer, VolumeGreeting greeting, std::int64_t timeout_ns,
                            Done<VolumeGreetingReply> done) {
  answer(leases_, std::move(done), [this, peer = std::move(peer), greeting = std::move(greeting), timeout_ns] {
    return peers_.greet(peer, greeting, std::chrono::nanoseconds{timeout_ns});
  });
}

void DiskVolumeStore::probe(std::string host, std::int64_t timeout_ns, std::function<void(MachineAnswer)> done) {
  const Done<MachineAnswer> notify = [done = std::move(done)](const Result<MachineAnswer>& result) {
    done(result ? *result : MachineAnswer::unknown);
  };
  answer(leases_, notify, [this, host = std::move(host), timeout_ns]() -> Result<MachineAnswer> {
    const auto& addresses_of = options_.addresses_of_machine;
    return probe_machine(addresses_of ? addresses_of(host) : std::vector{host}, std::chrono::nanoseconds{timeout_ns});
  });
}

void DiskVolumeStore::send(VolumePeer peer, SnapshotOffered offer, OnVolumeBytes on_bytes, Done<void> done) {
  TransferPart first;
  *first.mutable_snapshot() = std::move(offer);
  answer(streams_, std::move(done), [this, peer = std::move(peer), first, on_bytes = std::move(on_bytes)] {
    const Result<ProcessSpec> sender = pools_.sender(first.snapshot());
    if (!sender) return Result<void>{sender.refusal()};
    TransferProgram program{*sender, TransferProgram::Joined::output};
    if (on_bytes) program.on_bytes = [&on_bytes](std::uint64_t bytes) { on_bytes(bytes, 0); };
    pools::ZeroWrites zeros;  // a whole snapshot has no holes, and so any `btrfs receive` takes it
    if (!first.snapshot().parent().empty())
      program.filter = [&zeros](std::string_view part) { return zeros.pass(part); };
    const Result<void> sent = peers_.transfer(peer, first, program);
    return !sent && sent.refusal().code == Errc::already_exists ? Result<void>{} : sent;
  });
}

// ---- answering -----------------------------------------------------------------------------------------------------

void DiskVolumeStore::serve(std::shared_ptr<VolumeAuthority> authority) {
  if (gate_->is_closed()) authority = nullptr;
  const bool was_served = this->authority() != nullptr;
  authority_.set(authority);
  BuiltInDriver& driver = volumes().drivers().built_in();
  if (authority)
    driver.attach(std::make_shared<ClusterVolumeSource>(ClusterVolumeSource::Options{
        std::move(authority), gate_, pools_, pools::folder_in(options_.data_root), options_.node_id}));
  else if (was_served)
    driver.attach(nullptr);
}

void DiskVolumeStore::listen(bool is_needed, Done<void> done) {
  answer(port_, std::move(done), [this, is_needed] {
    if (!is_needed) server_.reset();
    return is_needed && !server_ ? open_port() : Result<void>{};
  });
}

Result<void> DiskVolumeStore::open_port() {
  const std::string host = split_host_port(options_.listen_addr).host;
  const auto on_greeting = [this](std::string caller, VolumeGreeting greeting, VolumePeerServer::Reply reply) {
    if (const auto actor = authority()) actor->greeted(std::move(caller), std::move(greeting), std::move(reply));
  };
  Result<std::unique_ptr<VolumePeerServer>> server = VolumePeerServer::start(
      {join_host_port(host.empty() ? "0.0.0.0" : host, std::to_string(kVolumePort)), options_.credentials, on_greeting,
       [this](const IncomingTransfer& transfer) { return take_transfer(transfer); }});
  if (!server) return server.refusal();
  server_ = *std::move(server);
  return {};
}

// One call at a time for an order, so that a worker cannot fill this node with processes of restic.
Result<void> DiskVolumeStore::relay(VolumeAuthority& actor, const IncomingTransfer& transfer) {
  const Result<BackupOrder> order = ask_authority<BackupOrder>(
      *gate_, [&](auto reply) { actor.may_relay(transfer.caller, transfer.first, std::move(reply)); });
  if (!order) return order.refusal();
  bool is_first = false;
  Watcher::call([&] { is_first = relaying_.insert(order->key()).second; });
  if (!is_first) return Refusal{Errc::unavailable, "an earlier call for this backup has not ended"};
  const Result<void> done = caught([&] { return relay_backup(*order, transfer, backup_context(), *gate_); });
  Watcher::call([&] { relaying_.erase(order->key()); });
  return done;
}

Result<void> DiskVolumeStore::take_transfer(const IncomingTransfer& transfer) {
  const std::shared_ptr<VolumeAuthority> actor = authority();
  if (!actor) return Refusal{Errc::unavailable, "this node's part in the swarm is stopping"};
  if (transfer.first.has_store_backup() || transfer.first.has_fetch_backup()) return relay(*actor, transfer);
  if (!transfer.first.has_snapshot()) {
    const Result<VolumeMove> move = ask_authority<VolumeMove>(*gate_, [&](auto reply) {
      const std::uint64_t index = std::max(transfer.first.local_move(), transfer.first.sparse_files());
      actor->may_receive_local(transfer.caller, index, std::move(reply));
    });
    return move ? moves_.receive(*move, transfer) : move.refusal();
  }
  const SnapshotOffered& offer = transfer.first.snapshot();
  const Result<PoolName> pool = ask_authority<PoolName>(
      *gate_, [&](auto reply) { actor->may_receive(transfer.caller, offer, std::move(reply)); });
  if (!pool) return pool.refusal();
  const auto read_stream = [&](const ProcessSpec& receiver) {
    return transfer.run({receiver, TransferProgram::Joined::input});
  };
  const Result<PoolContents> contents = caught([&] { return pools_.receive(*pool, offer, read_stream); });
  actor->received(offer, contents);
  return contents ? Result<void>{} : contents.refusal();
}

}  // namespace

std::string volume_notes_folder(const std::string& data_root) { return data_root + "/swarm/volumes"; }

Result<void> check_can_keep_volumes() { return pools::check_support(); }

void unmount_volume_pools(const std::string& data_root) { pools::unmount_pools(pools::folder_in(data_root)); }

std::unique_ptr<NodeVolumeStore> NodeVolumeStore::open(Options options) {
  return std::make_unique<DiskVolumeStore>(std::move(options));
}

}  // namespace skein
