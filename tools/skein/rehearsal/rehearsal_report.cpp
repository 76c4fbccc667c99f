#include "tools/skein/rehearsal/rehearsal_report.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/rehearsal/rehearsal.h"
#include "events/domain/service.h"
#include "events/domain/spec/canary_labels.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task_state.h"
#include "events/domain/volume_homes.h"
#include "events/views/spec_followers.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kPictureEvery{100}, kRehearsalQuiet{1500};
constexpr int kPicturesMax = 300;

void count_outdated(const View& view, const Service& service, RehearsalPicture& picture) {
  const UpdateStatus::State state = service.update_status().state();
  if (state != UpdateStatus::UPDATING && state != UpdateStatus::ROLLBACK_STARTED) return;
  SpecFollowers followers{view, service};
  for (const TaskPtr& task : view.tasks_of_service(service.id()))
    if (is_runnable_desired(task->desired()) && task->status().state() == TASK_RUNNING && !followers.includes(*task))
      ++picture.outdated[service.spec().name()];
}

// The simulated nodes complete a job's task at once. Cron jobs are left out: their schedule starts them.
void note_completed(const View& view, const Service& service, RehearsalPicture& picture) {
  if (!service::is_job(service.spec())) return;
  for (const TaskPtr& task : view.tasks_of_service(service.id()))
    if (task->status().state() == TASK_COMPLETE && !service::cron_of(view.spec_of(*task)->spec()))
      picture.completed[service.spec().name()].emplace(task->id());
}

void note_routes(const ServiceSpec& spec, RehearsalPicture& picture) {
  for (const RouteSpec& route : route::routes_of(spec)) {
    const std::string prefix = route::label_of(route, "");
    std::set<std::string> options;
    for (const Label& label : spec.labels()) {
      const std::string key = label.key().starts_with(prefix) ? label.key().substr(prefix.size()) : ".";
      if (key != "host" && key != "path" && key.find('.') == key.npos) options.insert(key + "=" + label.value());
    }
    for (const std::string& place : route::host_paths_of(route)) {
      picture.routes[place] = spec.name();
      picture.route_options[place] = options;
    }
  }
}

void compare_routes(RehearsalPicture& before, RehearsalPicture& after, RehearsalEffects& effects) {
  for (const auto& [place, had] : before.route_options) {
    const auto has = after.route_options.find(place);
    if (has == after.route_options.end()) continue;
    for (const std::string& option : had)
      if (!has->second.contains(option)) effects.route_options.emplace_back(place, "loses " + option);
    for (const std::string& option : has->second)
      if (!had.contains(option)) effects.route_options.emplace_back(place, "gets " + option);
  }
  for (const auto& [place, service] : before.routes) after.routes.try_emplace(place);
  for (const auto& [place, service] : after.routes)
    if (before.routes[place] != service) effects.routes[place] = service;
}

bool has_skipped_canary(const Service& service) {
  const UpdateStatus::State state = service.update_status().state();
  return (state == UpdateStatus::UPDATING || state == UpdateStatus::COMPLETED) && service.user_spec_version() == 0 &&
         canary::policy_of(service.spec());
}

RehearsalPicture take_picture(const ReadCopy& read) {
  RehearsalPicture picture;
  read([&](const View& view) {
    picture.index = view.index();
    picture.storage = view.storage();
    for (const Object& each : view.objects(Aggregate::volume)) picture.volumes[each.id()] = each.as<ClusterVolume>();
    for (const TaskPtr& task : view.tasks()) {
      if (!is_runnable_desired(task->desired())) continue;
      const std::string& service = view.spec_of(*task)->spec().name();
      if (task->status().state() == TASK_RUNNING) picture.running[service].insert(task->id());
      if (task->status().state() == TASK_PENDING && !task->status().error().empty())
        ++picture.waiting[service][task->status().error()];
    }
    for (const ServicePtr& service : view.services()) {
      count_outdated(view, *service, picture);
      note_completed(view, *service, picture);
      note_routes(service->spec(), picture);
      if (has_skipped_canary(*service)) picture.with_canary[service->spec().name()] = service->spec_version();
    }
  });
  return picture;
}

std::size_t count_lacking(const std::set<std::string>& all, const std::set<std::string>& from) {
  return static_cast<std::size_t>(std::ranges::count_if(all, [&](const auto& id) { return !from.contains(id); }));
}

}  // namespace

RehearsalPicture picture_at_rest(const Terminal& console, const ReadCopy& read) {
  const auto newest = [&read] {
    LogIndex index;
    read([&index](const View& view) { index = view.index(); });
    return index;
  };
  LogIndex last = newest();
  for (int looks = 0, unchanged = 0; unchanged * kPictureEvery < kRehearsalQuiet && looks < kPicturesMax; ++looks) {
    console.pause(kPictureEvery);
    const LogIndex now = newest();
    unchanged = now == std::exchange(last, now) ? unchanged + 1 : 0;
    if (unchanged * kPictureEvery >= kRehearsalQuiet)
      read([&unchanged](const View& view) { unchanged = has_pending_refresh(view) ? 0 : unchanged; });
  }
  return take_picture(read);
}

RehearsalEffects effects_between(RehearsalPicture before, RehearsalPicture after) {
  RehearsalEffects effects;
  std::set<std::string> services;
  for (const auto& [name, tasks] : before.running) services.insert(name);
  for (const auto& [name, tasks] : after.running) services.insert(name);
  for (const std::string& name : services) {
    const RehearsalEffects::Tasks tasks{count_lacking(after.running[name], before.running[name]),
                                        count_lacking(before.running[name], after.running[name]), after.outdated[name],
                                        after.with_canary[name] > before.index.value()};
    if (tasks.start + tasks.stop > 0 || tasks.later > before.outdated[name]) effects.tasks[name] = tasks;
  }
  for (const auto& [name, tasks] : after.completed)
    if (const std::size_t ran = count_lacking(tasks, before.completed[name]); ran > 0) effects.tasks[name].start += ran;
  effects.waiting = std::move(after.waiting);
  compare_routes(before, after, effects);
  for (const VolumeHome& was : before.storage->volumes()) {
    const VolumeHome* now = volume_homes::find(*after.storage, {was.volume(), was.service()});
    if (was.node_id().empty() || now == nullptr || now->node_id() == was.node_id()) continue;
    if (now->node_id().empty() || now->left_on() == was.hostname())
      effects.left_behind.push_back(was);
    else
      effects.moves[was.volume()] = {was.hostname(), now->hostname()};
  }
  for (const auto& [id, was] : before.volumes) {
    const StatePtr<ClusterVolume>& now = after.volumes[id];
    if (now && !was->owner().empty() && !now->owner().empty() && now->owner() != was->owner())
      effects.moves[was->spec().name()] = {was->owner_hostname(), now->owner_hostname()};
  }
  return effects;
}

void print_effects(Output& out, const RehearsalEffects& effects) {
  for (const auto& [name, tasks] : effects.tasks) {
    out << printable("{}: {} tasks start, {} stop", name, tasks.start, tasks.stop);
    if (tasks.later > 0) out << printable("; the rollout has {} more to replace", tasks.later);
    if (tasks.lacks_canary) out << "; a rehearsal leaves out the canary";
    out << '\n';
  }
  for (const auto& [name, reasons] : effects.waiting)
    for (const auto& [reason, count] : reasons) out << printable("{}: {} wait: {}\n", name, count, reason);
  for (const auto& [place, service] : effects.routes)
    out << (service.empty() ? printable("route {} ends\n", place)
                            : printable("route {} leads to {}\n", place, service));
  for (const auto& [place, change] : effects.route_options) out << printable("route {} {}\n", place, change);
  for (const auto& [name, move] : effects.moves)
    out << printable("volume {} moves from {} to {}\n", name, move.from, move.to);
  for (const VolumeHome& was : effects.left_behind)
    out << printable("{}: the data of volume {} is left behind on {}\n", was.service(), was.volume(), was.hostname());
}

}  // namespace skein::cli
