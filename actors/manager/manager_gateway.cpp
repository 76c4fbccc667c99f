#include "actors/manager/manager_gateway.h"

#include <algorithm>
#include <caf/send.hpp>
#include <future>
#include <optional>

#include "actors/base/aggregate_writer.h"
#include "actors/manager/log_tail.h"
#include "actors/manager/past/log_replay.h"
#include "actors/manager/past/time_search.h"
#include "events/domain/log_retention.h"
#include "events/domain/plain_backups.h"
#include "events/store/log_level.h"

namespace skein {
namespace {

constexpr int kReplayAttempts = 5;

class Inflow final : public LogInflow {
 public:
  Inflow(LogAsker session, const wire::LogOrder& order) : session_{std::move(session)}, order_id_{order.id()} {
    caf::anon_send(session_, ReadLogs{order, inbox_});
  }
  ~Inflow() override { give(0); }
  std::shared_ptr<const wire::LogLines> next(std::chrono::milliseconds wait) override {
    auto lines = inbox_->take(wait);
    if (lines && !lines->end()) give(1);
    return lines;
  }
  void on_arrival(std::function<void()> arrived) override { inbox_->on_arrival(std::move(arrived)); }
  void send(std::string input) override {
    GiveLogCredit given;
    given.credit.set_order_id(order_id_);
    if (input.empty())
      given.credit.set_input_ended(true);
    else
      given.credit.set_input(std::move(input));
    caf::anon_send(session_, std::move(given));
  }

 private:
  void give(std::uint32_t messages) {
    GiveLogCredit given;
    given.credit.set_order_id(order_id_);
    given.credit.set_messages(messages);
    caf::anon_send(session_, given);
  }

  const LogAsker session_;
  const std::string order_id_;
  const std::shared_ptr<LogLineQueue> inbox_ = std::make_shared<LogLineQueue>();
};

class ManagerGateway final : public Gateway, public std::enable_shared_from_this<ManagerGateway> {
 public:
  ManagerGateway(ManagerHandles manager, std::shared_ptr<const void> keep, bool skips_canaries)
      : keep_{std::move(keep)}, manager_{std::move(manager)}, skips_canaries_{skips_canaries} {}

  Outcome submit(Command command, const Caller& caller) override;
  void submit_then(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) override;
  Result<void> barrier() override;
  void read(const std::function<void(const View&)>& reader) override;
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override {
    return read_past(moment, reader, PastTasks::included);
  }
  Result<void> read_specs_at(Moment moment, const std::function<void(const View&)>& reader) override {
    return read_past(moment, reader, PastTasks::omitted);
  }
  Result<std::vector<LogRange>> where(const TermQuery& query, LogIndex from) override;
  LogStatus log_status() override;
  std::unique_ptr<LogTail> tail(LogIndex from) override;
  Result<RecordPtr> record(LogIndex index) override;
  Result<LogIndex> first_since(WallTime time) override;
  Result<std::string> payload(const std::string& digest) override;
  Result<std::uint64_t> verify(const LogWatch& watch) override;
  Result<ReplayReport> replay(const LogWatch& watch) override;
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder order) override {
    order.set_id(random_id(*manager_.world->make_rng()));
    return std::make_unique<Inflow>(LogAsker{manager_.session}, order);
  }
  std::string node_id() const override { return manager_.node_id; }
  std::string leader_id() const override { return manager_.table->now()->leader; }
  std::optional<WallTime> cluster_time() const override { return manager_.world->clock->now(); }
  std::vector<ManagerSeen> managers() const override;

 private:
  std::vector<TimeSetBack> set_back() {
    std::vector<TimeSetBack> all;
    read([&all](const View& view) { all = view.set_back(); });
    return all;
  }
  ClusterPtr cluster_with_dropped();
  Refusal explain(LogIndex record, const Refusal& why);
  Result<void> read_past(Moment moment, const std::function<void(const View&)>& reader, PastTasks tasks);
  Result<ReplayReport> replay_once(const LogWatch& watch);

  std::shared_ptr<const void> keep_;  // first: destroyed last
  ManagerHandles manager_;
  const bool skips_canaries_;
};

// Waits for what an actor promised. An actor that ended before it answered breaks its promise.
template <class T>
std::optional<T> wait_for(std::future<T> future) {
  try {
    return future.get();
  } catch (const std::future_error&) {
    return std::nullopt;
  }
}

void ManagerGateway::submit_then(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) {
  if (command.id().empty()) {
    const auto rng = manager_.world->make_rng();
    command.set_id(random_id(*rng));
  }
  if (skips_canaries_ && command.has_update_service()) command.mutable_update_service()->set_skips_canary(true);
  if (command.has_restore_plain_volume()) {  // a leader below that level takes it for an empty command
    const std::string id = leader_id();
    NodePtr leader;
    read([&](const View& view) { leader = view.node(id); });
    if (leader && id != manager_.node_id && readable_level(leader->description()) < plain_backups::kLevel)
      return reply(refused(command.id(), {Errc::failed_precondition,
                                          "this needs a newer version of skein on all managers; update them first"}));
  }
  caf::anon_send(manager_.forwarder,
                 Submit{std::make_shared<const Command>(std::move(command)), caller, std::move(reply)});
}

Outcome ManagerGateway::submit(Command command, const Caller& caller) {
  auto promise = std::make_shared<std::promise<Outcome>>();
  std::future<Outcome> outcome = promise->get_future();
  if (command.id().empty()) command.set_id(random_id(*manager_.world->make_rng()));
  const std::string id = command.id();
  submit_then(std::move(command), caller,
              [promise = std::move(promise)](const Outcome& told) { promise->set_value(told); });
  if (std::optional<Outcome> told = wait_for(std::move(outcome))) return *std::move(told);
  return refused(id, {Errc::outcome_unknown, "outcome unknown, command " + id + ": this node is stopping"});
}

Result<void> ManagerGateway::barrier() {
  auto promise = std::make_shared<std::promise<Result<void>>>();
  std::future<Result<void>> done = promise->get_future();
  caf::anon_send(manager_.log_actor,
                 AskBarrier{[promise = std::move(promise)](const Result<void>& told) { promise->set_value(told); }});
  if (std::optional<Result<void>> told = wait_for(std::move(done))) return *std::move(told);
  return Refusal{Errc::unavailable, "this manager is stopping, or is leaving the swarm"};
}

std::vector<ManagerSeen> ManagerGateway::managers() const {
  const PeersPtr now = manager_.table->now();
  std::vector<ManagerSeen> managers;
  for (const PeerNow& peer : now->peers) {
    const std::string& trouble = peer.id == manager_.node_id && peer.trouble.empty() ? now->replaced : peer.trouble;
    if (peer.voter) managers.push_back({peer.id, peer.addr, peer.id == now->leader, peer.reachable, trouble});
  }
  return managers;
}

void ManagerGateway::read(const std::function<void(const View&)>& reader) {
  auto promise = std::make_shared<std::promise<bool>>();
  std::future<bool> done = promise->get_future();
  caf::anon_send(manager_.view, ReadView{[&reader, promise = std::move(promise)](const View& view) {
                   reader(view);
                   promise->set_value(true);
                 }});
  if (!wait_for(std::move(done))) reader(View{});  // stopping: there is no state any more
}

// nullptr: no record was dropped.
ClusterPtr ManagerGateway::cluster_with_dropped() {
  ClusterPtr cluster;
  read([&cluster](const View& view) { cluster = view.cluster(); });
  return cluster && cluster->has_dropped() ? cluster : nullptr;
}

// Reads go to the log first, and ask the view actor only if they fail. So a manager serves what it has not dropped yet.
Refusal ManagerGateway::explain(LogIndex record, const Refusal& why) {
  const ClusterPtr cluster = why.code == Errc::not_found ? cluster_with_dropped() : nullptr;
  if (!cluster) return why;
  if (record.value() <= cluster->dropped().last_index()) return log_retention::refusal(*cluster);
  return {Errc::not_found, "record " + std::to_string(record.value()) + " is not on this manager yet; try another one"};
}

Result<void> ManagerGateway::read_past(Moment moment, const std::function<void(const View&)>& reader, PastTasks tasks) {
  const auto* index = std::get_if<LogIndex>(&moment);
  Result<void> done = manager_.past->read_at(moment, reader, index ? std::vector<TimeSetBack>{} : set_back(), tasks);
  const ClusterPtr cluster = done || done.refusal().code == Errc::fault ? nullptr : cluster_with_dropped();
  if (!cluster) return done;
  const DroppedRecords& dropped = cluster->dropped();
  if (index ? index->value() < dropped.last_index() : std::get<WallTime>(moment).ns < dropped.last_at_ns())
    return log_retention::refusal(*cluster);
  if (index && done.refusal().code != Errc::not_found) return done;
  return Refusal{Errc::not_found, "that moment is not on this manager yet; try another one"};
}

Result<std::vector<LogRange>> ManagerGateway::where(const TermQuery& query, LogIndex from) {
  if (from == LogIndex{}) return manager_.past->where(query, first_index());
  if (from < manager_.log->first())
    if (const ClusterPtr cluster = cluster_with_dropped(); cluster && from.value() <= cluster->dropped().last_index())
      return log_retention::refusal(*cluster);
  return manager_.past->where(query, from);
}

LogStatus ManagerGateway::log_status() {
  RetentionFacts facts;
  read([&facts](const View& view) { facts = {view.cluster(), view.set_back(), view.index()}; });
  facts.now = manager_.world->clock->now();
  LogStatus status = log_status_of(*manager_.retention_parts, facts);
  auto promise = std::make_shared<std::promise<RetentionTrouble>>();
  std::future<RetentionTrouble> told = promise->get_future();
  caf::anon_send(manager_.retention, AskRetention{[promise = std::move(promise)](const RetentionTrouble& trouble) {
                   promise->set_value(trouble);
                 }});
  if (const std::optional<RetentionTrouble> trouble = wait_for(std::move(told)); trouble && !trouble->why.empty()) {
    status.set_error(trouble->why);
    status.set_error_since_ns(trouble->since.ns);
  }
  return status;
}

std::unique_ptr<LogTail> ManagerGateway::tail(LogIndex from) {
  const auto explained = [weak = weak_from_this()](LogIndex record, const Refusal& why) {
    const std::shared_ptr<ManagerGateway> gateway = weak.lock();
    return gateway ? gateway->explain(record, why) : why;
  };
  return std::make_unique<StoredTail>(manager_.log, manager_.signal, from == LogIndex{} ? first_index() : from,
                                      explained);
}

Result<RecordPtr> ManagerGateway::record(LogIndex index) {
  const LogIndex last = manager_.signal->index();
  if (index.value() == 0 || index > last)
    return Refusal{Errc::not_found, "the log has no record " + std::to_string(index.value()) + "; it goes from 1 to " +
                                        std::to_string(last.value())};
  Result<std::vector<RecordPtr>> records = manager_.log->read(index, {1, 1});
  if (!records) return explain(index, records.refusal());
  if (records->empty())
    return Refusal{Errc::not_found, "record " + std::to_string(index.value()) + " is not on this manager"};
  return records->front();
}

Result<LogIndex> ManagerGateway::first_since(WallTime time) {
  const LogIndex committed = manager_.signal->index();
  const Result<LogIndex> before =
      last_index_until(*manager_.log, set_back(), committed, WallTime{std::max<std::int64_t>(time.ns, 0) - 1});
  if (!before) return before;
  if (const LogIndex base = manager_.log->base().index; *before < base && cluster_with_dropped())
    return explain(base, {Errc::not_found, "older records are not on this manager"});
  return next(std::min(std::max(*before, manager_.log->base().index), committed));
}

Result<std::string> ManagerGateway::payload(const std::string& digest) {
  Result<Payload> payload = manager_.world->payload(digest);
  if (!payload) return payload.refusal();
  return std::move(*payload->mutable_data());
}

Result<std::uint64_t> ManagerGateway::verify(const LogWatch& watch) {
  if (Result<void> there = manager_.log->verify_files(); !there) return there.refusal();
  return verify_chain(*manager_.log, manager_.signal->index(), watch);
}

// Begins again if the records were dropped while they were read.
Result<ReplayReport> ManagerGateway::replay(const LogWatch& watch) {
  for (int attempt = 1;; ++attempt) {
    const LogIndex first = manager_.log->first();
    Result<ReplayReport> report = replay_once(watch);
    if (report || manager_.log->first() <= first || attempt == kReplayAttempts) return report;
  }
}

Result<ReplayReport> ManagerGateway::replay_once(const LogWatch& watch) {
  ReplayReport report;
  ReplayWork work;
  const LogIndex after = prev(manager_.log->first());
  read([&](const View& view) {
    report.index = view.index();
    report.live_digest = view.state_digest();
    work = replay_work(view, after);
  });
  const auto begin = std::chrono::steady_clock::now();
  const ReplayPlan plan = plan_replay(*manager_.past, work);
  Result<Replayed> replayed = replay_all(*manager_.log, report.index, watch, plan);
  if (!replayed) return replayed.refusal();
  if (replayed->lacks_values && replayed->digest != report.live_digest)
    return Refusal{Errc::unavailable, "values were erased while the log was replayed; try again"};
  report.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  report.records = replayed->records;
  report.events = replayed->events;
  report.replayed_digest = replayed->digest;
  return report;
}

}  // namespace

std::shared_ptr<Gateway> make_gateway(ManagerHandles manager, std::shared_ptr<const void> keep) {
  return std::make_shared<ManagerGateway>(std::move(manager), std::move(keep), false);
}

std::shared_ptr<Gateway> make_rehearsal_gateway(ManagerHandles manager) {
  return std::make_shared<ManagerGateway>(std::move(manager), nullptr, true);
}

}  // namespace skein
