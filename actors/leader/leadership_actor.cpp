#include "actors/leader/leadership_actor.h"

#include <spdlog/spdlog.h>

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>

#include "actors/base/aggregate_writer.h"
#include "actors/base/command_ledger.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/leader/drill_start.h"
#include "actors/leader/leader_actors.h"

namespace skein {
namespace {

struct LeadershipState {
  static inline const char* name = "leadership";
  LeadershipArgs args;
  std::unique_ptr<LeaderActors> group;  // while leading
  Term term;                            // likewise
  std::optional<DrillStart> drill;      // likewise
  LeadLog log;
  CommandLedger ledger;
  std::uint64_t last_ticket = 0;  // of a proposal, in all terms
};

using LeadershipSelf = LeadershipActor::stateful_pointer<LeadershipState>;

void carry_out(LeadershipSelf self, const Submit& submit) {
  LeadershipState& state = self->state;
  const std::string& id = submit.command->id();
  if (const Result<void> own_id = state.ledger.check_id(*submit.command); !own_id) {
    if (submit.reply) submit.reply(refused(id, own_id.refusal()));
    return;
  }
  if (const RememberedCommand* before = state.ledger.find(id)) {
    if (submit.reply) submit.reply(accepted(id, before->index(), before->object_id()));
    return;
  }
  if (const Outcome* unknown = state.ledger.find_unknown(id)) {
    if (submit.reply) submit.reply(*unknown);
    return;
  }
  if (!state.ledger.begin(*submit.command, submit.reply)) return;  // the same command is under way
  Submit own = submit;
  own.fingerprint = state.ledger.fingerprint(*submit.command);
  own.reply = [me = LeadershipActor{self}, term = state.term](const Outcome& outcome) {
    caf::anon_send(me, CommandEnded{term, outcome});
  };
  state.group->submit(own);
}

void take(LeadershipSelf self, const Submit& submit) {
  if (self->state.group) return carry_out(self, submit);
  if (submit.reply) submit.reply(refused(submit.command->id(), {Errc::unavailable, "this manager is not the leader"}));
}

void lead(LeadershipSelf self, const Lead& lead) {
  LeadershipState& state = self->state;
  spdlog::info("leader: term started term={} nodes={} services={} tasks={}", lead.seed->term.value(),
               lead.seed->nodes.size(), lead.seed->services.size(), lead.seed->tasks.size());
  state.ledger.start(*lead.seed, state.args.world);
  state.log = {lead.log, lead.seed->term};
  state.group = std::make_unique<LeaderActors>(
      *self, GroupArgs{state.args.node_id, state.args.world, state.args.agent, state.log, LeadershipActor{self},
                       state.args.table, lead.seed, state.args.restart_grace_ns, &state.last_ticket});
  state.term = lead.seed->term;
  state.drill.emplace(*lead.seed, state.args.node_id, state.args.world->drill_since(),
                      [group = state.group.get()](const AskAggregate& asked) { group->ask(asked); });
}

void on_attends(LeadershipSelf self, const Attends& attends) {
  if (!self->state.group) return attends.refer();
  if (!self->state.drill->is_over()) return attends.answers->end({Errc::unavailable, "the drill is starting"});
  self->state.group->attend(attends);
}

void lose_lead(LeadershipSelf self) {
  self->state.drill.reset();
  self->state.group.reset();
  self->state.ledger.lose_all("this node is no longer the leader");
}

void record_digest(LeadershipSelf self, const std::pair<LogIndex, std::string>& digest) {
  auto decision = std::make_shared<Decision>();
  Event& event = decision->events.emplace_back();
  event.mutable_state_digest_recorded()->set_at_index(digest.first.value());
  event.mutable_state_digest_recorded()->set_state_digest(digest.second);
  const LeadLog& log = self->state.log;
  self->send(
      log.actor,
      Propose{
          0, std::move(decision), own_origin("view", self->state.args.node_id, digest.first.value()), {}, log.term});
}

void follow(LeadershipSelf self, const Folded& folded) {
  LeadershipState& state = self->state;
  if (!state.group) return;
  each_record(*folded.records, [&](const FoldedRecord& record) {
    state.ledger.follow(record);
    state.group->follow(record);
    state.drill->follow(record);
  });
  state.group->end_batch(folded.records);
  for (std::size_t i = 0; i < folded.results.size(); ++i) {
    const Proposer& proposer = folded.proposers[i];
    const ProposalResult& result = folded.results[i].second;
    if (proposer == self->address()) {
      state.group->on_result(result);
    } else {
      self->send(proposer, result);
    }
  }
  if (folded.digest) record_digest(self, *folded.digest);
}

void end_command(LeadershipSelf self, const CommandEnded& ended) {
  if (ended.term != self->state.term) return;
  self->state.ledger.end(ended.outcome);
  if (self->state.group) self->state.group->ended(ended.outcome);
}

LeadershipActor::behavior_type leadership(LeadershipSelf self, const LeadershipArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  return {
      [self](const Submit& submit) { take(self, submit); },
      [self](const Lead& message) { lead(self, message); },
      [self](LeadLost) { lose_lead(self); },
      [self](const Folded& folded) { follow(self, folded); },
      [self](AskTask& ask) {
        if (self->state.group) self->state.group->ask(std::move(ask));
      },
      [self](const AskAggregate& ask) {
        if (self->state.group) self->state.group->ask(ask);
      },
      [self](const Passivated& actor) {
        if (self->state.group) self->state.group->passivated(actor);
      },
      [self](const Attends& attends) { on_attends(self, attends); },
      [self](NodeSaid& said) {
        if (self->state.group) self->state.group->on_node_said(std::move(said));
      },
      [self](const NodeHungUp& hung_up) {
        if (self->state.group) self->state.group->on_node_hung_up(hung_up);
      },
      [self](const ReadLogsOf& read) {
        if (self->state.group) self->state.group->forward(read);
      },
      [self](const LogCreditFor& credit) {
        if (self->state.group) self->state.group->forward(credit);
      },
      [self](const ServiceGone& gone) {
        if (self->state.group) self->state.group->service_gone(gone);
      },
      [self](const RollBack& request) {
        if (self->state.group) self->state.group->roll_back(request);
      },
      [self](const EndpointChosen& chosen) {
        if (self->state.group && chosen.term == self->state.term) self->state.group->endpoint_chosen(chosen);
      },
      [self](const Resume& resume) {
        if (self->state.group && resume.term == self->state.term) resume.act();
      },
      [self](const ImageSeen& seen) {
        if (self->state.group) self->state.group->on_image_seen(seen);
      },
      [self](const TrafficCounted& counted) {
        if (self->state.group) self->state.group->on_traffic_counted(counted);
      },
      [self](const ManagerOffer& offer) {
        if (self->state.group) self->state.group->offers(offer);
      },
      [self](const CommandEnded& ended) { end_command(self, ended); },
      [self](const ProposalResult& result) {
        if (self->state.group) self->state.group->on_result(result);
      },
  };
}

}  // namespace

LeadershipActor spawn_leadership(caf::actor_system& system, LeadershipArgs args) {
  return system.spawn(leadership, std::move(args));
}

}  // namespace skein
