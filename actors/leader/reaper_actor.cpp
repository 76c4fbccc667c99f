#include "actors/leader/reaper_actor.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/plan/service/retention.h"
#include "events/base/id_map.h"
#include "events/domain/task.h"

namespace skein {
namespace {

// Slot numbers of one service in which something ended or was replaced. (Tasks of a global service are all in slot 0.)
struct Dirty {
  bool all = false;
  std::set<std::uint64_t> slots;
};

struct ReaperState {
  static inline const char* name = "reaper";
  ReaperArgs args;
  std::function<void(std::function<void(const View&)>)> read;
  IdMap<Dirty> dirty;              // by service
  std::int64_t history_limit = 5;  // until the cluster is founded
  bool queued = false;
};

using ReaperSelf = ReaperActor::stateful_pointer<ReaperState>;

void queue(ReaperSelf self) {
  if (self->state.queued) return;
  self->state.queued = true;
  self->delayed_send(self, kReapDelay, ReapNow{});
}

void on_task(ReaperSelf self, const Task& task) {
  self->state.dirty[task.service_id()].slots.insert(task.slot());
  queue(self);
}

void look_again(ReaperSelf self, const std::string& service_id, std::uint64_t slot) {
  self->state.dirty[service_id].slots.insert(slot);
  queue(self);
}

void ask_to_reap(ReaperSelf self, const Task& task) {
  const auto reply = [me = ReaperActor{self}, service = task.service_id(), slot = task.slot()](const Outcome& outcome) {
    const auto code = static_cast<Errc>(outcome.code());
    if (code == Errc::exhausted || code == Errc::unavailable) caf::anon_send(me, NotReaped{service, slot});
  };
  self->send(self->state.args.router,
             AskTask{task.service_id(),
                     task.id(),
                     {[](const Task& now, const DecideContext&) { return task::reap(now); },
                      own_origin("reaper", self->state.args.node_id, task.revision()), reply}});
}

// Needs no task to be parsed.
bool has_nothing_to_reap(const std::vector<TaskProgress>& slot, std::int64_t limit) {
  return (limit < 0 || std::ssize(slot) <= limit) && std::ranges::count(slot, TASK_REMOVE, &TaskProgress::desired) == 0;
}

std::vector<TaskPtr> tasks_of(const View& view, const std::string& service_id, const Dirty& dirty, std::int64_t limit) {
  if (dirty.all) return view.tasks_of_service(service_id);
  std::vector<TaskPtr> tasks;
  for (const std::uint64_t slot : dirty.slots) {
    if (has_nothing_to_reap(view.progress_in_slot(service_id, slot), limit)) continue;
    for (TaskPtr& task : view.tasks_in_slot(service_id, slot)) tasks.push_back(std::move(task));
  }
  return tasks;
}

// Runs on the view's thread.
std::vector<TaskPtr> choose(const View& view, const std::string& service_id, const Dirty& dirty, std::int64_t limit) {
  const std::vector<TaskPtr> tasks = tasks_of(view, service_id, dirty, limit);
  if (tasks.empty()) return {};
  std::vector<plan::TaskWithSpec> entries;
  std::map<std::string_view, TaskPtr> by_id;
  for (const TaskPtr& task : tasks) entries.push_back({task.get(), nullptr}), by_id[task->id()] = task;
  static const Service kGone;
  const ServicePtr service = view.service(service_id);
  std::vector<TaskPtr> chosen;
  for (const plan::Slot& slot : plan::group_by_slot(service ? *service : kGone, entries))
    for (const std::string& id : plan::to_reap(slot, service.get(), limit)) chosen.push_back(by_id.at(id));
  return chosen;
}

// One reading a service, so that others get their turn in between.
void look(ReaperSelf self) {
  self->state.queued = false;
  for (auto& [service_id, dirty] : std::exchange(self->state.dirty, {}))
    self->state.read([me = ReaperActor{self}, limit = self->state.history_limit, id = service_id,
                      slots = std::move(dirty)](const View& view) {
      if (auto chosen = choose(view, id, slots, limit); !chosen.empty()) caf::anon_send(me, ToReap{std::move(chosen)});
    });
}

// It ended, is to end, or takes another's place: something in its slot may no longer be shown.
bool may_end_history(const Task& task) {
  const bool is_successor = !task.replaces().empty() && task.status().state() <= TASK_PENDING;
  return is_successor || !plan::wanted(task) || plan::ended(task);
}

bool is_for_reaper(const FoldedChange& folded) {
  const auto* task = std::get_if<TaskPtr>(&folded.change.state);
  return task != nullptr ? !folded.change.removed && may_end_history(**task) : folded.change.kind == Aggregate::cluster;
}

void follow_for_reaper(ReaperSelf self, const Change& change) {
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) return on_task(self, **task);
  const std::int64_t limit = std::get<ClusterPtr>(change.state)->spec().task_history_limit();
  if (std::exchange(self->state.history_limit, limit) == limit) return;
  self->state.read([me = ReaperActor{self}](const View& view) { caf::anon_send(me, LookAtAll{view.services()}); });
}

ReaperActor::behavior_type reaper(ReaperSelf self, const ReaperArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.read = args.seed->read;
  if (args.seed->cluster) self->state.history_limit = args.seed->cluster->spec().task_history_limit();
  for (const auto& [task, spec] : args.seed->tasks)
    if (may_end_history(*task)) on_task(self, *task);
  self->state.args.seed.reset();
  return {
      [self](const FoldedRecords& records) {
        each_record(*records, [self](const FoldedRecord& record) {
          for (const FoldedChange& folded : record.changes)
            if (is_for_reaper(folded)) follow_for_reaper(self, folded.change);
        });
      },
      [self](const LookAtAll& all) {
        for (const ServicePtr& service : all.services) self->state.dirty[service->id()].all = true;
        queue(self);
      },
      [self](const ToReap& chosen) {
        for (const TaskPtr& task : chosen.tasks) ask_to_reap(self, *task);
      },
      [self](const NotReaped& task) { look_again(self, task.service_id, task.slot); },
      [self](ReapNow) { look(self); },
  };
}

}  // namespace

bool concerns_reaper(const FoldedRecord& record) { return std::ranges::any_of(record.changes, is_for_reaper); }

ReaperActor spawn_reaper(caf::local_actor& parent, ReaperArgs args) { return parent.spawn(reaper, std::move(args)); }

}  // namespace skein
