#include "actors/agent/node_volumes.h"

#include <spdlog/spdlog.h>

#include <memory>
#include <utility>
#include <vector>

#include "events/domain/stamp.h"

namespace skein {
namespace {

constexpr std::int64_t kVolumeRequestWaitNs = 15 * kSecondNs;
constexpr std::int64_t kVolumeReportDelayNs = 2'000'000;
constexpr std::int64_t kLastChangesLookNs = 20'000'000;

Refusal no_order_for(const std::string& name) {
  return {Errc::not_found, "this node has neither volume " + name + " nor a copy of it"};
}

std::optional<BackupOrder> fetch_for(const ClusterVolume& volume, const VolumeOrders& orders) {
  const std::string& backup = volume.opening().source().backup();
  if (backup.empty() || (orders.repository().empty() && !orders.has_repository_manager())) return std::nullopt;
  BackupOrder fetch;
  fetch.set_kind(BackupOrder::FETCH);
  fetch.set_snapshot(backup);
  *fetch.mutable_environment() = orders.repository();
  if (orders.has_repository_manager()) *fetch.mutable_manager() = orders.repository_manager();
  return fetch;
}

}  // namespace

// ---- requests ------------------------------------------------------------------------------------------------------

// It may outlive `volumes_`, which only acts use.
class NodeVolumes::Authority final : public VolumeAuthority {
 public:
  explicit Authority(NodeVolumes& volumes) : volumes_{&volumes}, post_{volumes.thread_.post} {}

  void greeted(std::string caller, VolumeGreeting greeting, Answer<VolumeGreetingReply> answer) override {
    post_([all = volumes_, caller = std::move(caller), greeting = std::move(greeting), answer = std::move(answer)] {
      const auto found = all->volumes_.find(greeting.volume_id());
      if (found == all->volumes_.end()) return answer(VolumeGreetingReply{});
      answer(found->second.replica.greeted(caller, greeting, all->thread_.now_ns()));
      all->step(found->second);
    });
  }

  void may_receive(std::string caller, SnapshotOffered offer, Answer<PoolName> answer) override {
    post_([all = volumes_, caller = std::move(caller), offer = std::move(offer), answer = std::move(answer)] {
      const auto found = all->volumes_.find(offer.volume_id());
      if (found == all->volumes_.end())
        return answer(Refusal{Errc::forbidden, "this node keeps no copy of the volume"});
      ask(*all, found->second, [=](plan::VolumeReplica& replica, plan::ReplicaTime&, bool is_late) {
        const std::optional<plan::ReplicaObjection> objection = replica.begin_receiving(caller, offer);
        if (objection && objection->may_pass && !is_late) return false;
        answer(objection ? Result<PoolName>{objection->refusal} : replica.pool());
        return true;
      });
    });
  }

  void received(SnapshotOffered offer, Result<PoolContents> contents) override {
    post_([all = volumes_, id = offer.volume_id(), contents = std::move(contents)] {
      const auto found = all->volumes_.find(id);
      if (found == all->volumes_.end()) return;
      found->second.replica.received(contents, all->thread_.now_ns());
      all->step(found->second);
    });
  }

  void may_receive_local(std::string caller, std::uint64_t move_index, Answer<VolumeMove> answer) override {
    post_([all = volumes_, caller = std::move(caller), move_index, answer = std::move(answer)] {
      const auto found = all->moves_.find(move_index);
      if (found != all->moves_.end() && found->second.mover.receives_from(caller))
        return answer(found->second.mover.move());
      answer(Refusal{Errc::forbidden, "this node has no order to receive the volume from the sender"});
    });
  }

  void may_relay(std::string caller, TransferPart first, Answer<BackupOrder> answer) override {
    post_([all = volumes_, caller = std::move(caller), first = std::move(first), answer = std::move(answer)] {
      const auto found = std::ranges::find_if(all->relayed_, [&](const BackupOrder& order) {
        if (order.worker() != caller) return false;
        return order.kind() == BackupOrder::FETCH ? order.snapshot() == first.fetch_backup()
                                                  : order.key() == first.store_backup();
      });
      if (found != all->relayed_.end()) return answer(*found);
      answer(Refusal{Errc::unavailable, "this manager has no order to use the repository for the caller"});
    });
  }

  void find(std::string name, Answer<ClusterVolume> answer) override {
    post_([all = volumes_, name = std::move(name), answer = std::move(answer)] {
      const Kept* const kept = all->named(name);
      answer(kept != nullptr ? Result<ClusterVolume>{kept->replica.volume()} : no_order_for(name));
    });
  }

  void list(Answer<std::vector<ClusterVolume>> answer) override {
    post_([all = volumes_, answer = std::move(answer)] {
      std::vector<ClusterVolume> volumes;
      for (const auto& [id, kept] : all->volumes_)
        if (kept.replica.has_order()) volumes.push_back(kept.replica.volume());
      answer(std::move(volumes));
    });
  }

  void may_mount(std::string name, Answer<std::uint64_t> answer) override {
    post_([all = volumes_, name = std::move(name), answer = std::move(answer)] {
      Kept* const kept = all->named(name);
      if (kept == nullptr) return answer(no_order_for(name));
      ask(*all, *kept, [=](plan::VolumeReplica& replica, plan::ReplicaTime& time, bool is_late) {
        const std::optional<plan::ReplicaObjection> objection =
            replica.has_order() ? replica.objection_to_mount(time) : plan::ReplicaObjection{no_order_for(name)};
        if (objection && objection->may_pass && !is_late) return false;
        answer(objection ? Result<std::uint64_t>{objection->refusal} : replica.volume().epoch());
        return true;
      });
    });
  }

 private:
  static void ask(NodeVolumes& all, Kept& kept, decltype(Request::answers) answers) {
    kept.requests.push_back({all.thread_.now_ns() + kVolumeRequestWaitNs, std::move(answers)});
    all.step(kept);
  }

  NodeVolumes* const volumes_;
  const std::function<void(std::function<void()>)> post_;
};

// ---- volumes -------------------------------------------------------------------------------------------------------

NodeVolumes::NodeVolumes(std::string node_id, VolumeStore& store, const Clock& clock, Thread thread)
    : me_{std::move(node_id)}, store_{store}, clock_{clock}, thread_{std::move(thread)} {
  const VolumeStore::Found found = store_.found();
  for (const PoolName& pool : found.pools) kept_for(pool);
  for (const VolumeNote& note : found.notes) {
    const ClusterVolume& volume = note.order().volume();
    kept_for({volume.id(), volume.spec().name()}).replica.resume(note, thread_.now_ns());
  }
  store_.serve(std::make_shared<Authority>(*this));
  for (auto& [id, kept] : volumes_) step(kept);
}

NodeVolumes::~NodeVolumes() {
  store_.serve(nullptr);
  if (listens_ || is_port_busy_) store_.listen(false, [](const Result<void>&) {});
}

NodeVolumes::Kept& NodeVolumes::kept_for(const PoolName& pool) {
  auto found = volumes_.find(pool.id);
  if (found == volumes_.end()) found = volumes_.emplace(pool.id, Kept{{me_, pool}, ++serials_}).first;
  return found->second;
}

NodeVolumes::Kept* NodeVolumes::named(const std::string& name) {
  for (auto& [id, kept] : volumes_)
    if (kept.replica.has_order() && kept.replica.pool().name == name) return &kept;
  return nullptr;
}

void NodeVolumes::set_orders(const VolumeOrders& orders) {
  if (orders.has_places()) return store_.set_places(orders.places());
  has_orders_ = true;
  std::set<std::string> ordered;
  for (const VolumeOrder& order : orders.volumes()) {
    const ClusterVolume& volume = order.volume();
    kept_for({volume.id(), volume.spec().name()}).replica.set_order(order, fetch_for(volume, orders), thread_.now_ns());
    ordered.insert(volume.id());
  }
  for (auto& [id, kept] : volumes_) {
    if (!ordered.contains(id)) kept.replica.end_order(thread_.now_ns());
    step(kept);
  }
  set_moves(orders);
  set_backups(orders);
}

void NodeVolumes::shut_down(std::function<void()> done) {
  for (auto& [id, kept] : volumes_) {
    kept.replica.shut_down();
    step(kept);
  }
  await_last_changes(std::move(done));
}

void NodeVolumes::await_last_changes(std::function<void()> done) {
  plan::ReplicaTime now = time();
  if (std::ranges::all_of(volumes_, [&](const auto& kept) { return kept.second.replica.has_sent_last_changes(now); }))
    return done();
  thread_.after(kLastChangesLookNs, [this, done = std::move(done)] { await_last_changes(done); });
}

// A callback for any thread, which passes its values to `input` and then takes a step.
template <class... Values, class Input>
std::function<void(Values...)> NodeVolumes::input_for(const Kept& kept, Input input) {
  return [this, post = thread_.post, id = kept.replica.pool().id, serial = kept.serial, input](Values... values) {
    post([this, id, serial, input, ... values = std::move(values)] {
      const auto found = volumes_.find(id);
      if (found == volumes_.end() || found->second.serial != serial) return;
      input(found->second.replica, thread_.now_ns(), values...);
      step(found->second);
    });
  };
}

void NodeVolumes::step(Kept& kept) {
  plan::ReplicaTime now = time();
  kept.requests.remove_if(
      [&](const Request& request) { return request.answers(kept.replica, now, now.reached(request.until_ns)); });
  plan::ReplicaStep step = kept.replica.step(now);
  const std::string& id = kept.replica.pool().id;
  run_jobs(kept, step);
  set_port_user(id, kept.replica.needs_port());
  if (step.report.error().empty() && kept.replica.needs_port()) step.report.set_error(port_retry_.error);
  step.report.set_name(kept.replica.pool().name);
  log_changes(kept, step.report);
  if (!same(step.report, kept.report)) {
    kept.report = std::move(step.report);
    changed_.insert(id);
    report_soon();
  }
  if (now.next_ns >= kept.timer_ns) return;
  kept.timer_ns = now.next_ns;
  thread_.after(now.next_ns - now.now_ns, [this, id, at_ns = now.next_ns] {
    const auto found = volumes_.find(id);
    if (found == volumes_.end() || found->second.timer_ns != at_ns) return;
    found->second.timer_ns = plan::kReplicaNever;
    this->step(found->second);
  });
}

void NodeVolumes::run_jobs(const Kept& kept, plan::ReplicaStep& step) {
  using Replica = plan::VolumeReplica;
  using Ns = std::int64_t;
  if (step.save) {
    const auto input = [](Replica& replica, Ns now, const Result<void>& result) { replica.saved(result, now); };
    store_.save(std::move(*step.save), input_for<Result<void>>(kept, input));
  }
  if (step.users) {
    const auto input = [](Replica& replica, Ns now, const Result<void>& result) {
      replica.users_job_ended(result, now);
    };
    store_.run(kept.replica.pool().name, *step.users, input_for<Result<void>>(kept, input));
  }
  if (step.pool) {
    const auto input = [](Replica& replica, Ns now, const Result<PoolContents>& now_there) {
      replica.pool_job_ended(now_there, now);
    };
    store_.run(std::move(*step.pool), input_for<Result<PoolContents>>(kept, input));
  }
  for (auto& call : step.greetings) {
    const auto input = [ticket = call.ticket](Replica& replica, Ns now, const Result<VolumeGreetingReply>& reply) {
      replica.answered(ticket, reply, now);
    };
    store_.greet(std::move(call.peer), std::move(call.what), step.timeout_ns,
                 input_for<Result<VolumeGreetingReply>>(kept, input));
  }
  for (auto& probe : step.probes) {
    const auto input = [ticket = probe.first](Replica& replica, Ns now, MachineAnswer answer) {
      replica.probed(ticket, answer, now);
    };
    store_.probe(std::move(probe.second), step.timeout_ns, input_for<MachineAnswer>(kept, input));
  }
  for (auto& call : step.sends) {
    const auto on_bytes = [ticket = call.ticket](Replica& replica, Ns, std::uint64_t bytes, std::uint64_t total_bytes) {
      replica.sending(ticket, bytes, total_bytes);
    };
    const auto input = [ticket = call.ticket](Replica& replica, Ns now, const Result<void>& result) {
      replica.sent(ticket, result, now);
    };
    store_.send(std::move(call.peer), std::move(call.what), input_for<std::uint64_t, std::uint64_t>(kept, on_bytes),
                input_for<Result<void>>(kept, input));
  }
}

void NodeVolumes::log_changes(Kept& kept, const VolumeReport& report) {
  const std::string& name = kept.replica.pool().name;
  if (kept.was_frozen != kept.replica.is_frozen()) {
    kept.was_frozen = !kept.was_frozen;
    if (kept.was_frozen)
      spdlog::warn("volumes: freezing containers, because another node may take the volume over volume={}", name);
    else
      spdlog::info("volumes: containers are not frozen any more volume={}", name);
  }
  if (!report.error().empty() && report.error() != kept.report.error())
    spdlog::warn("volumes: a volume needs attention volume={} reason={:?}", name, report.error());
  if (has_orders_ && kept.replica.is_orphan() && !std::exchange(kept.was_called_orphan, true))
    spdlog::warn("volumes: the cluster has no use for a pool on this node; it is kept volume={} id={}", name,
                 kept.replica.pool().id);
}

// ---- plain volumes and backups -------------------------------------------------------------------------------------

void NodeVolumes::set_moves(const VolumeOrders& orders) {
  std::vector<std::uint64_t> indexes;
  for (auto& [index, moved] : moves_) {
    moved.mover.end_order();
    indexes.push_back(index);
  }
  for (const LocalMoveOrder& order : orders.local_moves()) {
    const auto [at, is_new] = moves_.try_emplace(order.move().index(), Moved{plan::LocalMover{me_}});
    at->second.mover.set_order(order);
    if (is_new) indexes.push_back(at->first);
  }
  for (const std::uint64_t index : indexes) step_move(index);
}

// A move stays in moves_ while it has a job.
void NodeVolumes::step_move(std::uint64_t index) {
  Moved& moved = moves_.at(index);
  plan::ReplicaTime now = time();
  if (std::optional<LocalMoveJob> job = moved.mover.step(now)) {
    const auto on_bytes = [this, post = thread_.post, index](std::uint64_t bytes, std::uint64_t total_bytes) {
      post([this, index, bytes, total_bytes] {
        if (const auto found = moves_.find(index); found != moves_.end())
          found->second.mover.copying(bytes, total_bytes);
        report_soon();
      });
    };
    store_.run(std::move(*job), on_bytes, [this, post = thread_.post, index](Result<void> result) {
      post([this, index, result = std::move(result)] {
        moves_.at(index).mover.job_ended(result, thread_.now_ns());
        step_move(index);
      });
    });
  }
  set_port_user(std::to_string(index), moved.mover.needs_port());
  report_soon();
  if (moved.mover.is_over()) {
    moves_.erase(index);
  } else if (now.next_ns < moved.timer_ns) {
    moved.timer_ns = now.next_ns;
    thread_.after(now.next_ns - now.now_ns, [this, index, at_ns = now.next_ns] {
      const auto found = moves_.find(index);
      if (found == moves_.end() || found->second.timer_ns != at_ns) return;
      found->second.timer_ns = plan::kReplicaNever;
      step_move(index);
    });
  }
}

void NodeVolumes::set_backups(const VolumeOrders& orders) {
  std::map<std::string, BackupJob> before = std::exchange(backups_, {});
  for (const BackupOrder& order : orders.backups()) {
    const auto known = backups_.insert(before.extract(order.key())).position;
    // A job that still waits for the former leader begins again.
    if (known != backups_.end() && (known->second.report || known->second.manager == order.manager().node_id()))
      continue;
    const std::uint64_t serial = ++serials_;
    backups_[order.key()] = {serial, order.manager().node_id()};
    store_.run(order, [this, post = thread_.post, key = order.key(), serial](Result<std::string> result) {
      post([this, key, serial, result = std::move(result)] {
        const auto found = backups_.find(key);
        if (found == backups_.end() || found->second.serial != serial) return;
        BackupReport& report = found->second.report.emplace();
        report.set_key(key);
        result ? report.set_id(*result) : report.set_error(result.refusal().text);
        if (!result && result.refusal().detail == Detail::images_missing) report.set_reason(BackupState::PARTS_MISSING);
        report_soon();
      });
    });
  }
  if (!before.empty()) report_soon();
  relayed_.assign(orders.relayed().begin(), orders.relayed().end());
  set_port_user("relay", !relayed_.empty());
}

// ---- the port ------------------------------------------------------------------------------------------------------

void NodeVolumes::set_port_user(const std::string& user, bool needs_port) {
  if (needs_port)
    port_users_.insert(user);
  else
    port_users_.erase(user);
  follow_port();
}

void NodeVolumes::follow_port() {
  const bool is_needed = !port_users_.empty();
  if (is_port_busy_ || is_needed == listens_) return;
  is_port_busy_ = true;
  store_.listen(is_needed, [this, post = thread_.post, is_needed](Result<void> result) {
    post([this, is_needed, result = std::move(result)] {
      const auto resume = [this] {
        is_port_busy_ = false;
        follow_port();
      };
      if (result) {
        listens_ = is_needed;
        port_retry_ = {};
        return resume();
      }
      if (port_retry_.failures == 0) spdlog::warn("volumes: cannot listen reason={:?}", result.refusal().text);
      const std::int64_t now_ns = thread_.now_ns();
      port_retry_.failed(result.refusal().text, now_ns, 5 * kSecondNs);
      thread_.after(port_retry_.at_ns - now_ns, resume);
    });
  });
}

// ---- reports -------------------------------------------------------------------------------------------------------

void NodeVolumes::set_session(FromAgentSink to_leader) {
  to_leader_ = std::move(to_leader);
  if (!to_leader_) return;
  report(true);
  store_.watch_holdings([this, post = thread_.post](VolumeHoldings holdings) {
    post([this, holdings = std::move(holdings)] { report(false, &holdings); });
  });
}

void NodeVolumes::report_soon() {
  if (std::exchange(is_report_due_, true)) return;
  thread_.after(kVolumeReportDelayNs, [this] {
    is_report_due_ = false;
    report(false);
  });
}

void NodeVolumes::report(bool is_complete, const VolumeHoldings* holdings) {
  auto message = std::make_shared<wire::FromAgent>();
  VolumeReports& reports = *message->mutable_volume_reports();
  for (const auto& [index, moved] : moves_)
    if (moved.mover.has_order()) *reports.add_local_moves() = moved.mover.report();
  for (const auto& [key, job] : backups_)
    if (job.report) *reports.add_backups() = *job.report;
  const std::string rest_before = std::exchange(reported_rest_, reports.SerializeAsString());
  const bool rest_differs = rest_before != reported_rest_;

  if (is_complete)
    for (const auto& [id, kept] : volumes_) changed_.insert(id);
  for (const std::string& id : std::exchange(changed_, {})) {
    const VolumeReport& report = volumes_.at(id).report;
    if (!is_complete || !report.gone()) *reports.add_volumes() = report;
    if (report.gone()) volumes_.erase(id);
  }
  if (holdings != nullptr) *reports.mutable_holdings() = *holdings;
  if (!to_leader_ || (!is_complete && !rest_differs && reports.volumes().empty() && holdings == nullptr)) return;
  reports.set_complete(is_complete);
  reports.set_wall_ns(clock_.now().ns);
  reports.set_steady_ns(thread_.now_ns());
  message->set_wall_ns(reports.wall_ns());
  to_leader_->put(std::move(message));
}

}  // namespace skein
