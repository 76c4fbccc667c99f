#include "actors/leader/volume_plan_runner.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "actors/plan/service/slots.h"
#include "actors/ports/refused_outcome.h"
#include "events/domain/settings.h"
#include "events/domain/task.h"
#include "events/views/event_targets.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kVolumeChangesGather{2};
constexpr std::chrono::milliseconds kReadStackAgain{100};
constexpr std::chrono::seconds kReadBackupSecretAgain{5};
constexpr std::chrono::hours kLookAtOldCopies{1};
constexpr std::int64_t kVolumeTimerMax_ns = 60 * kSecondNs;  // the wall clock may be set meanwhile
constexpr int kVolumeCommandTriesMax = 20;
constexpr const char* kVolumeMovedOn = "the volume keeps changing; try again";

bool has_moved_on(const Outcome& outcome) { return detail_of(outcome) == Detail::state_has_moved; }

void warn_of_loss(const plan::VolumeProposal& proposal) {
  for (const Event& event : proposal.decision.events) {
    if (const VolumeOpened& opened = event.volume_opened(); opened.reason() == VolumeOpening::FAILED_OVER)
      spdlog::warn("volumes: failed over volume={:?} node={:?} snapshot={:?} lost_s={}", proposal.name,
                   opened.hostname(), opened.snapshot(), opened.lost_ns() / kSecondNs);
    const std::string failure = event.volume_move_failed().failure() + event.local_move_ended().failure();
    if (!failure.empty())
      spdlog::warn("volumes: move failed volume={:?} error={:?}", proposal.name + event.local_move_ended().volume(),
                   failure);
  }
}

}  // namespace

VolumePlanRunner::VolumePlanRunner(VolumePlanRunnerParts parts, const plan::Placer& placer, plan::VolumeHomes& plain)
    : parts_{std::move(parts)},
      planner_{placer, plain, parts_.node_id, parts_.world->jump_before(parts_.world->clock->now())} {}

Reply VolumePlanRunner::on_own_thread(std::function<void(const Outcome&)> act) const {
  return [self = parts_.self, act = std::move(act)](const Outcome& outcome) {
    caf::anon_send(self, VolumeStep{[act, outcome] { act(outcome); }});
  };
}

void VolumePlanRunner::resume() {
  if ((!planner_.has_work() && !places_.has_work()) || std::exchange(is_queued_, true)) return;
  parts_.after(kVolumeChangesGather, {[this] {
                 is_queued_ = false;
                 publish(places_.plan());
                 watch_old_copies();
                 if (planner_.has_work()) carry_out();
               }});
}

void VolumePlanRunner::set_cluster(const ClusterPtr& cluster) {
  planner_.set_cluster(cluster);
  read_secret();
}

void VolumePlanRunner::set_storage(const StoragePtr& storage) {
  planner_.set_storage(storage);
  places_.on_storage();
  read_secret();
}

void VolumePlanRunner::set_service(const ServicePtr& service, bool removed) {
  planner_.set_service(service, removed);
  places_.on_service(service, removed);
}

void VolumePlanRunner::set_volume(const plan::ClusterVolumePtr& volume, bool removed) {
  planner_.set_volume(volume, removed, now_ns());
  places_.on_volume(volume->spec().name());
}

void VolumePlanRunner::on_node_keeps_volumes(const NodeKeepsVolumes& node) {
  agents_[node.node_id] = node.to_agent;
  planner_.node_keeps(node.node_id, node.to_agent != nullptr);
}

void VolumePlanRunner::stop(const plan::VolumeStop& stop) const {
  const auto decide = [](const Task& task, const DecideContext&) { return task::desire(task, TASK_SHUTDOWN); };
  const auto again = [this, stop](const Outcome& outcome) {
    const auto code = static_cast<Errc>(outcome.code());
    if (code == Errc::exhausted || code == Errc::unavailable || code == Errc::outcome_unknown)
      parts_.after(std::chrono::seconds{1}, {[this, stop] { this->stop(stop); }});
  };
  caf::anon_send(parts_.leadership,
                 AskTask{stop.task->service_id(),
                         stop.task->id(),
                         {decide, own_origin("orchestrator", parts_.node_id, stop.cause), on_own_thread(again)}});
}

void VolumePlanRunner::ask(const plan::VolumeProposal& proposal, Origin origin, const Reply& reply) const {
  const auto decide = [proposal](const auto& state, const DecideContext&) -> Result<Decision> {
    if (state.revision() == proposal.revision) return Decision{proposal.decision.events, {}};
    return Refusal{Errc::out_of_sequence, kVolumeMovedOn, Detail::state_has_moved};
  };
  caf::anon_send(parts_.leadership,
                 proposal.name.empty()
                     ? ask_object<Storage>(Aggregate::storage, {}, {decide, std::move(origin), reply})
                     : ask_object<ClusterVolume>(Aggregate::volume, proposal.id, {decide, std::move(origin), reply}));
}

void VolumePlanRunner::create(const plan::VolumeCreation& creation) {
  if (!rng_) rng_ = parts_.world->make_rng();
  auto command = std::make_shared<Command>();
  command->set_id(random_id(*rng_));
  *command->mutable_create_volume()->mutable_spec() = creation.spec;
  Submit submit{std::move(command),
                {"skein", "volumes"},
                on_own_thread([this, name = creation.spec.name()](const Outcome& outcome) {
                  planner_.answered(name, outcome.text(), now_ns());
                  parts_.on_change();
                })};
  auto cause = std::make_shared<Origin>();
  cause->set_cause_index(creation.cause_index);
  submit.of_revert = std::move(cause);
  caf::anon_send(parts_.leadership, std::move(submit));
}

// The scheduler does not keep the tasks of services without volumes.
void VolumePlanRunner::read_stack(const plan::StackToRead& wanted) {
  if (!reading_.insert(wanted.volume).second) return;
  const auto reader = [this, wanted, self = parts_.self](const View& view) {
    std::vector<plan::WaitingTask> tasks;
    for (const ServicePtr& service : view.services())
      if (wanted.stacks.contains(std::string{stack_in(service->spec().labels())}))
        for (const TaskPtr& task : view.tasks_of_service(service->id()))
          if (!plan::ended(*task)) tasks.push_back({task, view.spec_of(*task)});
    caf::anon_send(self, VolumeStep{[this, name = wanted.volume, tasks, index = view.index().value()] {
                     reading_.erase(name);
                     planner_.set_stack(name, tasks, index);
                   }});
  };
  parts_.after(kReadStackAgain, {[this, reader] { parts_.read(reader); }});
}

void VolumePlanRunner::read_secret() {
  const std::string name{settings::value_of(planner_.facts().cluster->spec(), settings::kBackupSecret)};
  if (name == settings::kOff && secret_seen_.empty() && !planner_.facts().storage->has_backup()) return;
  parts_.read([this, name, self = parts_.self](const View& view) {
    const FilePtr secret = name == settings::kOff ? nullptr : view.secret_named(name);
    caf::anon_send(
        self, VolumeStep{[this, name, digest = secret ? secret->spec().payload() : "", level = view.log_level()] {
          planner_.set_log_kind(level, parts_.world->drill_since() != 0);
          if (std::exchange(secret_seen_, name + " " + digest) == name + " " + digest) return;
          const Refusal missing = name == settings::kOff ? invalid("the setting backup.secret is off")
                                                         : Refusal{Errc::not_found, "there is no secret " + name};
          planner_.set_secret(digest.empty() ? missing : parts_.world->payload(digest));
        }});
  });
  if (name == settings::kOff || std::exchange(watches_secret_, true)) return;
  parts_.after(kReadBackupSecretAgain, {[this] {
                 watches_secret_ = false;
                 read_secret();
               }});
}

void VolumePlanRunner::publish(std::vector<plan::VolumePlacePublisher::Message> messages) {
  for (auto& [places, nodes] : messages) {
    auto message = std::make_shared<wire::ToAgent>();
    *message->mutable_volume_orders()->mutable_places() = std::move(places);
    for (const std::string& node_id : nodes)
      if (const ToAgentSink& agent = agents_[node_id]) agent->put(message);
  }
}

void VolumePlanRunner::watch_old_copies() {
  if (!places_.has_old_copies() || std::exchange(watches_old_copies_, true)) return;
  parts_.after(kLookAtOldCopies, {[this] {
                 watches_old_copies_ = false;
                 publish(places_.plan_expiry(now_ns()));
                 watch_old_copies();
               }});
}

void VolumePlanRunner::carry_out() {
  plan::VolumePlan plan = planner_.plan(now_ns());
  for (const plan::VolumeStop& each : plan.stops) stop(each);
  for (const plan::VolumeCreation& creation : plan.creations) create(creation);
  for (const plan::StackToRead& wanted : plan.reads) read_stack(wanted);
  for (const plan::VolumeProposal& proposal : plan.proposals) {
    const plan::VolumeDecision& decision = proposal.decision;
    ask(proposal,
        decision.cause.kind != Cause::UNKNOWN ? own_origin("volumes", parts_.node_id, decision.cause)
                                              : own_origin("volumes", parts_.node_id, decision.cause_index),
        on_own_thread([this, proposal](const Outcome& outcome) {
          if (outcome.code() == 0) warn_of_loss(proposal);
          planner_.answered(proposal.name, has_moved_on(outcome) ? "" : outcome.text(), now_ns());
        }));
  }
  for (auto& [node_id, orders] : plan.orders) {
    auto message = std::make_shared<wire::ToAgent>();
    *message->mutable_volume_orders() = std::move(orders);
    if (const ToAgentSink& agent = agents_[node_id]) agent->put(std::move(message));
  }
  if (plan.look_again_at_ns == 0) return;
  const std::int64_t wait_ns =
      std::clamp<std::int64_t>(plan.look_again_at_ns - now_ns(), 1'000'000, kVolumeTimerMax_ns);
  const std::int64_t at_ns = parts_.world->clock->steady_ns() + wait_ns;
  if (timer_at_ns_ != 0 && timer_at_ns_ <= at_ns) return;
  timer_at_ns_ = at_ns;
  parts_.after(std::chrono::nanoseconds{wait_ns}, {[this, at_ns] {
                 if (timer_at_ns_ != at_ns) return;
                 timer_at_ns_ = 0;
                 carry_out();
                 parts_.on_change();
               }});
}

// A command is decided on the state that this actor has seen, and again if the aggregate has moved on meanwhile.
void VolumePlanRunner::submit(const Submit& submit, int tries) {
  const plan::VolumeFacts& facts = planner_.facts();
  if (submit.command->has_read_volume_status()) {
    Outcome outcome = accepted(submit.command->id(), 0, {});
    *outcome.mutable_volume_status() = plan::status_of_volumes(facts, now_ns());
    for (OldVolumeCopy& copy : places_.old_copies())
      *outcome.mutable_volume_status()->add_old_copies() = std::move(copy);
    return submit.reply(outcome);
  }
  Result<plan::VolumeCommandEvents> decided = plan::decide_volume_command(facts, *submit.command, now_ns());
  if (!decided) return submit.reply(refused(submit.command->id(), decided.refusal()));
  const ClusterVolume* volume = decided->volume;
  const plan::VolumeProposal proposal{volume != nullptr ? volume->spec().name() : "",
                                      volume != nullptr ? volume->id() : facts.storage->id(),
                                      volume != nullptr ? volume->revision() : facts.storage->revision(),
                                      {std::move(decided->events)}};
  const Reply again = on_own_thread([this, submit, tries](const Outcome&) { this->submit(submit, tries + 1); });
  ask(proposal, origin_of(submit, parts_.node_id), [reply = submit.reply, again, tries](const Outcome& outcome) {
    has_moved_on(outcome) && tries < kVolumeCommandTriesMax ? again(outcome) : reply(outcome);
  });
}

}  // namespace skein
