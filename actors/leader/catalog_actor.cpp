#include "actors/leader/catalog_actor.h"

#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>

#include "actors/base/crash_loudly.h"
#include "actors/plan/catalog/catalog_index.h"
#include "actors/plan/catalog/catalog_updates.h"

namespace skein {
namespace {

constexpr std::size_t kCatalogPartBytes = 1 << 20;  // largest message to a node

enum class LogPart : unsigned char { unknown, being_read, known };

struct CatalogState {
  static inline const char* name = "catalog";
  CatalogArgs args;
  plan::CatalogUpdates updates;
  plan::CatalogIndex numbers;
  LogPart log_part = LogPart::unknown;
  std::uint64_t index = 0;                           // of the newest record that was followed
  std::vector<FoldedRecords> queued;                 // records that arrived while the View was read
  std::map<std::string, CatalogListener> followers;  // by node
  std::set<std::string> newcomers;                   // those of them that have not received the whole catalog yet
  bool tell_queued = false;
};

using CatalogSelf = CatalogActor::stateful_pointer<CatalogState>;

void queue_telling(CatalogSelf self) {
  if (self->state.log_part != LogPart::known || std::exchange(self->state.tell_queued, true)) return;
  self->send(self, TellFollowers{});  // handled after the messages that are in the mailbox now
}

// ---- following the log ---------------------------------------------------------------------------------------------

// Runs on the view's thread.
CatalogRead read_catalog(const View& view) {
  CatalogRead read{view.index(), view.nodes(), view.services(), {}, view.cluster()};
  for (const ServicePtr& service : read.services) {
    if (service->endpoint().ports().empty()) continue;
    for (const TaskPtr& task : view.tasks_of_service(service->id())) read.tasks.emplace_back(task, view.spec_of(*task));
  }
  return read;
}

void follow(plan::CatalogUpdates& updates, const FoldedChange& folded) {
  const Change& change = folded.change;
  if (const auto* cluster = std::get_if<ClusterPtr>(&change.state)) updates.set_cluster(**cluster);
  if (const auto* node = std::get_if<NodePtr>(&change.state))
    change.removed ? updates.node_gone(change.id) : updates.set_node(**node);
  if (const auto* service = std::get_if<ServicePtr>(&change.state))
    change.removed ? updates.service_gone(change.id) : updates.set_service(**service);
  if (const auto* task = std::get_if<TaskPtr>(&change.state))
    change.removed ? updates.task_gone(change.id) : updates.set_task(**task, folded.spec);
}

void follow(CatalogSelf self, const FoldedRecords& records) {
  CatalogState& state = self->state;
  for (const FoldedRecordPtr& record : *records) {
    if (record->record->index() <= state.index) continue;  // the View included it
    state.index = record->record->index();
    for (const FoldedChange& change : record->changes) follow(state.updates, change);
  }
  queue_telling(self);
}

void on_records(CatalogSelf self, const FoldedRecords& records) {
  CatalogState& state = self->state;
  if (state.log_part == LogPart::known) return follow(self, records);
  if (state.log_part == LogPart::being_read) state.queued.push_back(records);
}

void forget_log(CatalogState& state) {
  state.updates.forget_log();
  state.queued.clear();
  state.log_part = LogPart::unknown;
}

void on_read(CatalogSelf self, const CatalogRead& read) {
  CatalogState& state = self->state;
  if (state.followers.empty()) return forget_log(state);  // all have unsubscribed in the meantime
  state.index = read.index.value();
  if (read.cluster) state.updates.set_cluster(*read.cluster);
  for (const NodePtr& node : read.nodes) state.updates.set_node(*node);
  for (const ServicePtr& service : read.services) state.updates.set_service(*service);
  for (const auto& [task, spec] : read.tasks) state.updates.set_task(*task, spec);
  state.log_part = LogPart::known;
  for (const FoldedRecords& records : std::exchange(state.queued, {})) follow(self, records);
  queue_telling(self);
}

// ---- sending to followers ------------------------------------------------------------------------------------------

void notify(CatalogSelf self, CatalogChanges changes, std::uint64_t number, const std::vector<CatalogListener>& to) {
  changes.set_index(number);
  for (CatalogChanges& part : plan::in_parts(std::move(changes), kCatalogPartBytes)) {
    auto message = std::make_shared<wire::ToAgent>();
    *message->mutable_catalog() = std::move(part);
    for (const CatalogListener& listener : to) self->send(listener, CatalogTold{message});
  }
}

void notify_followers(CatalogSelf self) {
  CatalogState& state = self->state;
  state.tell_queued = false;
  if (state.log_part != LogPart::known) return;
  CatalogChanges changes = state.updates.take();
  std::vector<CatalogListener> old;
  std::vector<CatalogListener> fresh;
  for (const auto& [id, listener] : state.followers) (state.newcomers.contains(id) ? fresh : old).push_back(listener);
  state.newcomers.clear();
  const std::uint64_t number = state.numbers.next(state.index);
  // Old followers also get the number that new ones get; otherwise they would take it for one of another cluster.
  if (!old.empty() && (plan::has_news(changes) || !fresh.empty())) notify(self, std::move(changes), number, old);
  if (fresh.empty()) return;
  CatalogChanges whole = state.updates.whole();
  whole.set_leader_id(state.args.node_id);
  notify(self, std::move(whole), number, fresh);
}

void on_follower(CatalogSelf self, const FollowCatalog& follow) {
  CatalogState& state = self->state;
  if (!follow.listener) {
    state.newcomers.erase(follow.node_id);
    if (state.followers.erase(follow.node_id) == 0 || !state.followers.empty()) return;
    if (state.log_part == LogPart::known) forget_log(state);
    return;
  }
  state.followers[follow.node_id] = follow.listener;
  state.newcomers.insert(follow.node_id);
  if (state.log_part != LogPart::unknown) return queue_telling(self);
  state.log_part = LogPart::being_read;
  state.args.read([me = CatalogActor{self}](const View& view) { caf::anon_send(me, read_catalog(view)); });
}

CatalogActor::behavior_type catalog(CatalogSelf self, const CatalogArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.index = args.index.value();
  return {
      [self](const FoldedRecords& records) { on_records(self, records); },
      [self](const FollowCatalog& follow) { on_follower(self, follow); },
      [self](const CatalogReported& said) {
        self->state.updates.reported(said.node_id, said.message->catalog_report());
        queue_telling(self);
      },
      [self](const CatalogRead& read) { on_read(self, read); },
      [self](TellFollowers) { notify_followers(self); },
  };
}

}  // namespace

CatalogActor spawn_catalog(caf::local_actor& parent, CatalogArgs args) {
  return parent.spawn(catalog, std::move(args));
}

}  // namespace skein
