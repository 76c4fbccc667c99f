#include "actors/leader/term_actors.h"

#include <algorithm>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <cstddef>

#include "actors/base/aggregate_writer.h"
#include "actors/leader/alarms_actor.h"
#include "actors/leader/catalog_actor.h"
#include "actors/leader/certificates_actor.h"
#include "actors/leader/networks_actor.h"
#include "actors/leader/paths_actor.h"
#include "actors/leader/problems_actor.h"
#include "actors/leader/reaper_actor.h"
#include "actors/leader/revert_actor.h"
#include "actors/leader/routes_actor.h"
#include "actors/leader/scheduler_actor.h"
#include "actors/leader/watch_actor.h"

namespace skein {
namespace term_table {
namespace {

using Started = TermActors::Started;

struct Row {
  Started (*start)(const TermStart&, TermHandles&) = nullptr;  // may use the handles of the rows above
  bool (*follows)(const FoldedRecord&) = nullptr;              // it gets each batch that has such a record
  std::vector<Command::BodyCase> commands = {};
};

std::function<void(const Submit&)> sender_to(serves<void(Submit)> actor) {
  return [actor = std::move(actor)](const Submit& submit) { caf::anon_send(actor, submit); };
}

bool every_record(const FoldedRecord&) { return true; }

template <Aggregate... Kinds>
bool changes(const FoldedRecord& record) {
  return std::ranges::any_of(record.changes,
                             [](const FoldedChange& one) { return ((one.change.kind == Kinds) || ...); });
}

Started networks(const TermStart& term, TermHandles& handles) {
  handles.networks = spawn_networks(term.parent, {term.seed, term.world, TaskRouter{term.leadership},
                                                  AggregateRouter{term.leadership}, term.node_id});
  return {handles.networks.address(), handles.networks};
}

Started scheduler(const TermStart& term, TermHandles& handles) {
  handles.scheduler =
      spawn_scheduler(term.parent, {term.seed, term.world, TaskRouter{term.leadership}, handles.networks, term.node_id,
                                    term.leadership, term.table->now()->epoch_began.value()});
  return {handles.scheduler.address(), handles.scheduler, sender_to(handles.scheduler)};
}

Started reaper(const TermStart& term, TermHandles&) {
  const ReaperActor actor =
      spawn_reaper(term.parent, {term.seed, term.world, TaskRouter{term.leadership}, term.node_id});
  return {actor.address(), actor};
}

Started membership(const TermStart& term, TermHandles& handles) {
  handles.membership =
      spawn_membership(term.parent, {term.node_id, term.seed, term.table, term.log, AggregateRouter{term.leadership}});
  return {handles.membership.address(), handles.membership};
}

Started turns(const TermStart& term, TermHandles& handles) {
  handles.turns = spawn_turns(term.parent);
  return {handles.turns.address()};
}

Started watch(const TermStart& term, TermHandles& handles) {
  handles.watch = spawn_watch(term.parent, term.node_id, term.seed->nodes);
  return {handles.watch.address()};
}

Started certificates(const TermStart& term, TermHandles&) {
  if (!term.world->certificates)
    return {.take = [](const Submit& submit) {
      submit.reply(refused(submit.command->id(), {Errc::unimplemented, "a rehearsal does not change certificates"}));
    }};
  const CertificatesActor actor = spawn_certificates(term.parent, {term.node_id, term.world, term.log, term.seed});
  return {actor.address(), actor, sender_to(actor)};
}

Started revert(const TermStart& term, TermHandles&) {
  const RevertActor actor = spawn_revert(term.parent, {term.node_id, term.world, term.leadership, term.seed->read});
  return {actor.address(), actor, sender_to(actor)};
}

Started catalog(const TermStart& term, TermHandles& handles) {
  handles.catalog = spawn_catalog(term.parent, {term.seed->read, term.node_id, term.seed->index});
  return {handles.catalog.address(), handles.catalog};
}

Started routes(const TermStart& term, TermHandles& handles) {
  handles.routes = spawn_routes(term.parent, {term.world, term.seed, handles.networks, TrafficRouter{term.leadership}});
  return {handles.routes.address(), handles.routes, sender_to(handles.routes)};
}

Started paths(const TermStart& term, TermHandles& handles) {
  const PathsActor actor = spawn_paths(term.parent, term.node_id, AggregateRouter{term.leadership}, term.seed);
  handles.paths = actor;
  return {actor.address(), actor, sender_to(actor)};
}

Started problems(const TermStart& term, TermHandles& handles) {
  if (!term.world->logs_problems)
    return {.take = [read = term.seed->read, world = term.world](const Submit& submit) {
      read([submit, now = world->clock->now()](const View& view) {
        submit.reply(problems_of_view(view, *submit.command, now));
      });
    }};
  const ProblemsActor actor =
      spawn_problems(term.parent, {term.node_id, term.world, term.log, term.seed, term.table,
                                   sender_to(handles.scheduler), sender_to(handles.routes), sender_to(handles.paths)});
  handles.problems = actor;
  return {actor.address(), actor, sender_to(actor)};
}

Started alarm_sender(const TermStart& term, TermHandles&) {
  if (!term.world->alarms)
    return {.take = [](const Submit& submit) {
      submit.reply(refused(submit.command->id(), {Errc::unimplemented, "a rehearsal sends no alarms"}));
    }};
  const AlarmsActor actor = spawn_alarms(term.parent, {term.node_id, term.world, term.log, term.seed, term.table});
  return {actor.address(), actor, sender_to(actor)};
}

const std::vector<Row>& rows() {
  using enum Aggregate;
  static const std::vector<Row> kRows = {
      {networks, changes<cluster, node, service, task, network>},
      {scheduler,
       changes<cluster, storage, node, service, task, volume>,
       {Command::kUpdateVolume, Command::kRemoveVolume, Command::kMoveVolume, Command::kFailOverVolume,
        Command::kSnapshotVolume, Command::kRemoveVolumeSnapshot, Command::kRestoreVolume, Command::kRestorePlainVolume,
        Command::kMoveLocalVolume, Command::kBeginBackup, Command::kReadVolumeStatus}},
      {reaper, concerns_reaper},
      {membership, changes<node>},
      {turns},
      {watch},
      {certificates, concerns_certificates, {Command::kRenewCertificate, Command::kRemoveCertificate}},
      {revert, changes<cluster>, {Command::kBeginRevert, Command::kCancelRevert}},
      {catalog, changes<cluster, node, service, task, network>},
      {routes, every_record, {Command::kReadRouteStatus}},
      {paths, changes<cluster, node, network>, {Command::kReadPathStatus}},
      {problems, every_record, {Command::kReadProblems}},
      {alarm_sender,
       concerns_alarms,
       {Command::kAddAlarmReceiver, Command::kRemoveAlarmReceiver, Command::kTestAlarmReceiver,
        Command::kSilenceAlarms}},
  };
  return kRows;
}

}  // namespace
}  // namespace term_table

TermActors::TermActors(const TermStart& start) {
  for (const term_table::Row& row : term_table::rows()) started_.push_back(row.start(start, handles_));
}

TermActors::~TermActors() {
  for (const Started& one : started_)
    if (one.actor) caf::anon_send_exit(one.actor, caf::exit_reason::user_shutdown);
}

void TermActors::follow(const FoldedRecords& records) const {
  for (std::size_t at = 0; at < started_.size(); ++at) {
    const auto follows = [at](const FoldedRecordPtr& record) { return term_table::rows()[at].follows(*record); };
    if (started_[at].follower && std::ranges::any_of(*records, follows)) caf::anon_send(started_[at].follower, records);
  }
}

bool TermActors::take(const Submit& submit) const {
  for (std::size_t at = 0; at < started_.size(); ++at) {
    if (!std::ranges::contains(term_table::rows()[at].commands, submit.command->body_case())) continue;
    started_[at].take(submit);
    return true;
  }
  return false;
}

}  // namespace skein
