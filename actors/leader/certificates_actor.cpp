#include "actors/leader/certificates_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/origin.h"
#include "actors/plan/certificate/certifier.h"
#include "actors/plan/node/restore_rules.h"

namespace skein {
namespace {

constexpr std::int64_t kRefusedPause_ns = 5 * kSecondNs;
constexpr std::int64_t kCertificateTimerMax_ns = plan::kAcmeHour_ns;  // timers stop while a machine is suspended

struct CertificatesState {
  static inline const char* name = "certificates";
  CertificatesArgs args;
  std::unique_ptr<Rng> rng;
  std::unique_ptr<plan::Certifier> certifier;
  std::uint64_t index = 0;  // of the newest record that it has followed
  std::deque<Submit> commands;
  std::optional<Submit> proposed_command;
  bool proposing = false;
  bool folded = false;           // the proposal's record
  bool outcome_unknown = false;  // the record may still be committed in this term, so nothing else is proposed
  std::int64_t paused_until_ns = 0;
  std::int64_t timer_ns = 0;  // when the earliest timer ends; 0: there is none
};

using CertificatesSelf = CertificatesActor::stateful_pointer<CertificatesState>;

void set_certificates_timer(CertificatesSelf self, std::int64_t at_ns, WallTime now) {
  at_ns = std::clamp(at_ns, now.ns, now.ns + kCertificateTimerMax_ns);
  if (self->state.timer_ns != 0 && self->state.timer_ns <= at_ns) return;
  self->state.timer_ns = at_ns;
  self->delayed_send(self, std::chrono::nanoseconds{at_ns - now.ns}, CertificatesDue{at_ns});
}

void propose_certificates(CertificatesSelf self, Decision decision, Origin origin) {
  CertificatesState& state = self->state;
  state.proposing = true;
  state.folded = false;
  self->send(state.args.log.actor, Propose{0, std::make_shared<Decision>(std::move(decision)), std::move(origin),
                                           caf::actor_cast<Proposer>(self->address()), state.args.log.term});
}

void decide_certificate_command(CertificatesSelf self, WallTime now) {
  CertificatesState& state = self->state;
  const Submit submit = std::move(state.commands.front());
  state.commands.pop_front();
  Result<Decision> decision =
      state.outcome_unknown
          ? Refusal{Errc::unavailable, "a change of a certificate still waits for the disk; try again"}
          : state.certifier->decide(*submit.command, now);
  if (!decision) return submit.reply(refused(submit.command->id(), decision.refusal()));
  state.proposed_command = submit;
  propose_certificates(self, std::move(*decision), origin_of(submit, state.args.node_id));
}

void step_certificates(CertificatesSelf self) {
  CertificatesState& state = self->state;
  const WallTime now = state.args.world->clock->now();
  while (!state.proposing && !state.commands.empty()) decide_certificate_command(self, now);
  if (state.proposing || state.outcome_unknown) return;
  if (now.ns < state.paused_until_ns) return set_certificates_timer(self, state.paused_until_ns, now);
  plan::Certifier::Step step = state.certifier->step(now);
  for (auto& call : step.calls) {
    const auto answer = [me = CertificatesActor{self}, ticket = call.first](AcmeAnswer answered) {
      caf::anon_send(me, AcmeAnswered{ticket, std::make_shared<AcmeAnswer>(std::move(answered))});
    };
    state.args.world->certificates->acme->call(std::move(call.second), answer);
  }
  if (step.wake_ns != 0) set_certificates_timer(self, step.wake_ns, now);
  if (!step.decision.empty())
    propose_certificates(self, std::move(step.decision), own_origin("routes", state.args.node_id, state.index));
}

void log_certificate_event(const FoldedRecord& record, const Event& event) {
  if (const AcmeAccount& account = event.acme_account_changed().account(); account.has_problem())
    spdlog::warn("certificates: no account at the authority error={:?}", account.problem().text());
  const auto folded =
      std::ranges::find_if(record.changes, [&](const FoldedChange& each) { return each.change.id == event.id(); });
  if (folded == record.changes.end() || folded->change.kind != Aggregate::certificate) return;
  const SiteCertificate& state = *std::get<plan::SiteCertificatePtr>(folded->change.state);
  if (event.has_certificate_attempt_failed())
    spdlog::warn("certificates: order failed host={} error={:?}", state.spec().name(), state.problem().text());
  if (event.has_certificate_installed() && state.facts().source() == CertificateFacts::AUTHORITY)
    spdlog::info("certificates: issued host={} serial={}", state.spec().name(), state.facts().serial());
}

void follow_for_certificates(CertificatesSelf self, const FoldedRecord& record) {
  CertificatesState& state = self->state;
  state.index = record.record->index();
  for (const FoldedChange& folded : record.changes) state.certifier->follow(folded.change);
  for (const Event& event : record.record->events()) {
    if (owner_of(event) != Aggregate::certificate && owner_of(event) != Aggregate::route_authority) continue;
    state.folded = true;
    state.outcome_unknown = false;
    log_certificate_event(record, event);
  }
  step_certificates(self);
}

void end_certificate_proposal(CertificatesSelf self, const ProposalResult& result) {
  CertificatesState& state = self->state;
  state.proposing = false;
  state.outcome_unknown = result.code == Errc::outcome_unknown && !state.folded;
  if (const std::optional<Submit> submit = std::exchange(state.proposed_command, std::nullopt)) {
    submit->reply(outcome_of(submit->command->id(), result, {}));
  } else if (result.code != Errc::ok) {
    if (state.paused_until_ns == 0) spdlog::warn("certificates: a change is not logged error={:?}", result.text);
    state.certifier->undo();
    state.paused_until_ns = state.args.world->clock->now().ns + kRefusedPause_ns;
  } else {
    state.paused_until_ns = 0;
  }
  step_certificates(self);
}

void seed_certifier(plan::Certifier& certifier, const LeaderSeed& seed) {
  if (seed.cluster) certifier.follow({Aggregate::cluster, seed.cluster->id(), false, seed.cluster});
  certifier.follow({Aggregate::route_authority, {}, false, seed.singletons.get<RouteAuthority>()});
  for (const NodePtr& node : seed.nodes) certifier.follow({Aggregate::node, node->id(), false, node});
  for (const ServicePtr& service : seed.services) certifier.follow({Aggregate::service, service->id(), false, service});
  for (const Object& object : seed.objects) certifier.follow({object.kind(), object.id(), false, object.state()});
}

CertificatesActor::behavior_type certificates_behavior(CertificatesSelf self, const CertificatesArgs& args) {
  crash_loudly(self);
  CertificatesState& state = self->state;
  state.args = {args.node_id, args.world, args.log, nullptr};
  state.index = args.seed->index.value();
  state.rng = args.world->make_rng();
  state.certifier = std::make_unique<plan::Certifier>(plan::Certifier::Parts{
      *args.world->certificates->crypto, args.world->payload, *state.rng, plan::is_term_of_restore(args.seed->term)});
  seed_certifier(*state.certifier, *args.seed);
  step_certificates(self);
  return {
      [self](const FoldedRecords& records) {
        for (const FoldedRecordPtr& record : *records)
          if (concerns_certificates(*record)) follow_for_certificates(self, *record);
      },
      [self](const Submit& submit) {
        self->state.commands.push_back(submit);
        step_certificates(self);
      },
      [self](const AcmeAnswered& answered) {
        self->state.certifier->on_answer(answered.ticket, std::move(*answered.answer),
                                         self->state.args.world->clock->now());
        step_certificates(self);
      },
      [self](const ProposalResult& result) { end_certificate_proposal(self, result); },
      [self](CertificatesDue due) {
        if (due.at_ns != self->state.timer_ns) return;
        self->state.timer_ns = 0;
        step_certificates(self);
      },
  };
}

}  // namespace

CertificatesActor spawn_certificates(caf::local_actor& parent, CertificatesArgs args) {
  return parent.spawn(certificates_behavior, std::move(args));
}

bool concerns_certificates(const FoldedRecord& record) {
  return std::ranges::any_of(record.changes,
                             [](const FoldedChange& folded) { return folded.change.kind != Aggregate::task; });
}

}  // namespace skein
