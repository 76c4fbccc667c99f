#include "runtime/history/why_subject.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "actors/plan/placement/constraint.h"
#include "actors/plan/service/roll_out.h"
#include "actors/plan/service/slots.h"
#include "events/domain/image_runs.h"
#include "events/domain/local_moves.h"
#include "events/domain/service.h"
#include "events/domain/volume_homes.h"
#include "events/domain/volume_snapshots.h"
#include "events/views/event_targets.h"
#include "events/views/spec_followers.h"

namespace skein {
namespace {

using Lack = ServiceStanding::Lack;

constexpr std::size_t kWaitingTasksShown = 3;  // of a service, with the reason why they have no node

bool is_on_lost_node(const View& view, const Task& task) {
  const NodePtr node = view.node(task.node_id());
  return !task.node_id().empty() && (!node || node->status().state() == NodeStatus::DOWN);
}

std::pair<Lack, const Task*> lack_in(const View& view, const plan::Slot& slot, bool is_job) {
  const Task* live = nullptr;
  const Task* failed = nullptr;  // the newest task that has ended or is to stop, if it ended by itself
  bool has_former = false;
  for (const plan::TaskWithSpec& entry : slot.tasks) {
    const Task& task = *entry.task;
    if (task.desired() == TASK_REMOVE) continue;
    if (plan::running(task) && !is_on_lost_node(view, task)) return {Lack::none, nullptr};
    if (is_job && task.status().state() == TASK_COMPLETE) return {Lack::none, nullptr};
    if (plan::live(task) && live == nullptr) live = &task;
    if (!plan::live(task) && !std::exchange(has_former, true) && plan::ended_by_itself(task)) failed = &task;
  }
  if (live == nullptr && failed == nullptr) return {Lack::none, nullptr};
  if (live == nullptr) return {plan::wanted(*failed) ? Lack::restarts : Lack::not_restarted, failed};
  if (live->status().state() == TASK_PENDING && !live->status().error().empty()) return {Lack::waits, live};
  if (is_on_lost_node(view, *live)) return {Lack::node_down, live};
  if (failed != nullptr && live->replaces() == failed->id()) return {Lack::restarts, failed};
  for (const plan::TaskWithSpec& entry : slot.tasks)
    if (live->desired() == TASK_READY && entry.task->id() == live->replaces() && !plan::ended(*entry.task) &&
        is_on_lost_node(view, *entry.task))
      return {Lack::node_down, entry.task};
  return {Lack::starts, live};
}

// A task that waits although the one that it replaces still runs.
KnownTask waiting_successor(const View& view, const Service& service, const std::vector<TaskPtr>& among) {
  for (const TaskPtr& task : among)
    if (task->service_id() == service.id() && plan::live(*task) && task->status().state() < TASK_ASSIGNED &&
        !task->status().error().empty())
      return {task, view.spec_of(*task)};
  return {};
}

std::vector<NodePtr> omitted_nodes(const View& view, const ServiceSpec& spec, const std::vector<TaskPtr>& tasks) {
  std::set<std::string> served;
  for (const TaskPtr& task : tasks)
    if (plan::live(*task)) served.insert(task->node_id());
  const plan::Constraints constraints{spec.task().placement()};
  std::vector<NodePtr> omitted;
  for (const NodePtr& node : view.nodes()) {
    const bool is_out = node->status().state() == NodeStatus::DOWN || node->spec().availability() != NodeSpec::ACTIVE;
    if (is_out && !served.contains(node->id()) && constraints.satisfied_by(*node)) omitted.push_back(node);
  }
  return omitted;
}

// An update that tolerates failures ends although their predecessors still run. A global service is not updated on
// paused nodes; if it has no others, no update begins.
void count_outdated(const View& view, const Service& service, ServiceStanding& standing) {
  const UpdateStatus::State update = service.update_status().state();
  const bool has_ended = update == UpdateStatus::COMPLETED || update == UpdateStatus::ROLLBACK_COMPLETED;
  const bool is_global = service.spec().has_global();
  if (!has_ended && (!is_global || plan::is_rolling(service))) return;
  SpecFollowers followers{view, service};
  for (const TaskPtr& task : view.tasks_of_service(service.id())) {
    if (!plan::running(*task) || followers.includes(*task)) continue;
    const NodePtr node = view.node(task->node_id());
    const bool is_paused = is_global && node && node->spec().availability() == NodeSpec::PAUSE;
    if (is_paused) standing.paused_node = node;
    if (is_paused || has_ended) ++standing.outdated;
  }
}

std::size_t count_images(const View& view, const Service& service) {
  const ServiceImages* images = view.images_of(service.id());
  if (images == nullptr || images->runs_size() < 2 || plan::is_rolling(service)) return 0;
  std::set<std::uint64_t> versions;
  for (const TaskPtr& task : view.tasks_of_service(service.id()))
    if (plan::running(*task)) versions.insert(task->spec_version());
  std::map<std::string, std::set<std::string>> ids;  // by architecture
  std::size_t most = 0;
  for (const ImageRun& run : images->runs()) {
    const auto is_covered = [&run](std::uint64_t version) { return image_runs::covers(run, version); };
    if (run.reference() != service.spec().task().container().image() || std::ranges::none_of(versions, is_covered))
      continue;
    std::set<std::string>& of_architecture = ids[run.image().architecture()];
    of_architecture.insert(run.image().id());
    most = std::max(most, of_architecture.size());
  }
  return most;
}

ServiceStanding standing_of(const View& view, const TaskCounter& counter, const ServicePtr& service) {
  ServiceStanding standing{service, counter.count(*service)};
  count_outdated(view, *service, standing);
  standing.images = count_images(view, *service);
  const ServiceSpec& spec = service->spec();
  if (spec.has_replicated() && standing.counts.running >= standing.counts.desired) {
    standing.witness = waiting_successor(view, *service, view.tasks_on_node({}));
    return standing;
  }
  const std::vector<TaskPtr> tasks = view.tasks_of_service(service->id());
  if (spec.has_global()) standing.omitted = omitted_nodes(view, spec, tasks);
  std::set<std::string> omitted_ids;  // no task is missing there
  for (const NodePtr& node : standing.omitted) omitted_ids.insert(node->id());
  std::vector<plan::TaskWithSpec> entries;
  for (const TaskPtr& task : tasks)
    if (task->job_iteration() == service->job_status().iteration() && !omitted_ids.contains(task->node_id()))
      entries.push_back({task.get(), nullptr});
  for (const plan::Slot& slot : plan::group_by_slot(*service, entries)) {
    const auto [lack, task] = lack_in(view, slot, service::is_job(spec));
    if (lack >= standing.lack) continue;
    standing.lack = lack;
    standing.witness = {view.task(task->id()), view.spec_of(*task)};
  }
  if (standing.lack != Lack::none || service::is_job(spec)) return standing;
  if (spec.has_replicated()) standing.lack = Lack::no_task;
  if (spec.has_global()) standing.witness = waiting_successor(view, *service, tasks);
  if (spec.has_global() && standing.counts.desired == 0) {
    const plan::Constraints constraints{spec.task().placement()};
    const auto is_eligible = [&](const NodePtr& node) {
      return node->status().state() == NodeStatus::READY && node->spec().availability() == NodeSpec::ACTIVE &&
             constraints.satisfied_by(*node);
    };
    standing.lack = std::ranges::any_of(view.nodes(), is_eligible) ? Lack::no_task : Lack::no_node;
  }
  return standing;
}

template <class State>
WhySubject subject_for(const View& view, Aggregate kind, const State& state) {
  return {.kind = kind,
          .id = state.id(),
          .name = object_name(state),
          .index = view.index().value(),
          .created_at_ns = state.created_at_ns(),
          .known = {state.revision()},
          .last = state.revision(),
          .related = {state.id()}};
}

Result<WhySubject> task_subject(const View& view, const std::string& typed) {
  const auto found = view.find_task(typed);
  if (!found) return found.refusal();
  const Task& task = **found;
  WhySubject subject = subject_for(view, Aggregate::task, task);
  subject.task = {*found, view.spec_of(task)};
  subject.is_on_lost_node = is_on_lost_node(view, task);
  subject.is_delayed = task.desired() == TASK_READY && view.time().ns < task.start_not_before_ns();
  subject.name = task_name(task, subject.task.spec ? subject.task.spec->spec().name() : task.service_id());
  subject.known.push_back(task.spec_version());
  subject.related.insert(task.service_id());
  if (!task.replaces().empty()) subject.related.insert(task.replaces());
  return subject;
}

Result<WhySubject> service_subject(const View& view, const std::string& typed) {
  const auto service = view.find_service(typed);
  if (!service) return service.refusal();
  WhySubject subject = subject_for(view, Aggregate::service, **service);
  subject.known.push_back((*service)->spec_version());
  subject.services.push_back(standing_of(view, TaskCounter{view}, *service));
  for (const TaskPtr& task : view.tasks_on_node({})) {
    const bool waits = task->status().state() == TASK_PENDING && !task->status().error().empty();
    if (task->service_id() != subject.id || !waits) continue;
    subject.known.push_back(task->revision());
    subject.related.insert(task->id());
    if (subject.related.size() > kWaitingTasksShown) break;
  }
  return subject;
}

Result<WhySubject> node_subject(const View& view, const std::string& typed) {
  const auto node = view.find_node(typed);
  if (!node) return node.refusal();
  WhySubject subject = subject_for(view, Aggregate::node, **node);
  subject.node = *node;
  return subject;
}

bool spec_uses(const ServiceSpec& spec, Aggregate kind, const std::string& id) {
  const ContainerSpec& container = spec.task().container();
  if (kind == Aggregate::network)
    return std::ranges::any_of(service::networks(spec), [&](const auto& network) { return network.target() == id; });
  return std::ranges::any_of(kind == Aggregate::secret ? container.secrets() : container.configs(),
                             [&](const FileReference& file) { return file.id() == id; });
}

template <class State>
Result<WhySubject> used_subject(const View& view, Aggregate kind, const Result<StatePtr<State>>& found) {
  if (!found) return found.refusal();
  WhySubject subject = subject_for(view, kind, **found);
  for (const ServicePtr& service : view.services()) {
    const auto& addresses = service->endpoint().virtual_ips();  // the ingress network is in no spec
    if (spec_uses(service->spec(), kind, subject.id) ||
        std::ranges::find(addresses, subject.id, &VirtualIp::network_id) != addresses.end())
      subject.users.push_back(service->spec().name());
  }
  std::ranges::sort(subject.users);
  return subject;
}

std::vector<std::string> services_mounting(const View& view, const std::string& volume) {
  std::vector<std::string> names;
  for (const ServicePtr& service : view.services())
    if (std::ranges::contains(volume::mounted_by_all_slots(service->spec()), volume, &volume::Mounted::name))
      names.push_back(service->spec().name());
  std::ranges::sort(names);
  return names;
}

// The name of a plain volume takes precedence over the prefix of a cluster volume's id.
Result<WhySubject> volume_subject(const View& view, const std::string& typed) {
  const Result<Object> found = view.find(Aggregate::volume, typed);
  const std::vector<const VolumeHome*> homes = volume_homes::of_volume(*view.storage(), typed);
  WhySubject subject{.kind = Aggregate::volume, .name = typed, .index = view.index().value()};
  if (found && (found->name() == typed || homes.empty())) {
    subject = subject_for(view, Aggregate::volume, *found->as<ClusterVolume>());
    subject.volume = found->as<ClusterVolume>();
    if (subject.volume->has_move()) subject.move = subject.volume->move();
  } else if (homes.empty()) {
    if (found.refusal().code != Errc::not_found) return found.refusal();
    return Refusal{Errc::not_found,
                   "volume " + typed + " not found; the log knows a plain volume once a task has used it"};
  } else {
    for (const VolumeHome* home : homes) subject.known.push_back(subject.homes.emplace_back(*home).index());
    if (const VolumeMove* move = local_moves::find(*view.storage(), typed)) subject.move = *move;
  }
  subject.users = services_mounting(view, subject.name);
  return subject;
}

}  // namespace

Result<WhySubject> subject_in(const View& view, control::Kind kind, const std::string& typed) {
  switch (kind) {
    case control::TASKS:
      return task_subject(view, typed);
    case control::SERVICES:
      return service_subject(view, typed);
    case control::NODES:
      return node_subject(view, typed);
    case control::NETWORKS:
      return used_subject(view, Aggregate::network, view.find_network(typed));
    case control::SECRETS:
      return used_subject(view, Aggregate::secret, view.find_secret(typed));
    case control::CONFIGS:
      return used_subject(view, Aggregate::config, view.find_config(typed));
    case control::VOLUMES:
      return volume_subject(view, typed);
    default:
      return invalid("why needs a task, a service, a node, a stack, a secret, a config, a network or a volume");
  }
}

Result<WhySubject> stack_in_view(const View& view, const std::string& name) {
  WhySubject subject{.name = name, .index = view.index().value()};
  const auto add = [&](const auto& state, std::uint64_t changed) {
    if (name.empty() || stack_in(state.spec().labels()) != name) return false;
    subject.known.push_back(changed);
    subject.related.insert(state.id());
    subject.last = std::max(subject.last, changed);
    return true;
  };
  const TaskCounter counter{view};
  for (const ServicePtr& service : view.services())
    if (add(*service, service->spec_version())) subject.services.push_back(standing_of(view, counter, service));
  for (const NetworkPtr& network : view.networks()) add(*network, network->revision());
  for (const FilePtr& secret : view.secrets()) add(*secret, secret->revision());
  for (const FilePtr& config : view.configs()) add(*config, config->revision());
  if (subject.known.empty()) return Refusal{Errc::not_found, "stack " + name + " not found"};
  std::ranges::sort(subject.known, std::greater{});
  std::ranges::sort(subject.services, {}, [](const ServiceStanding& one) { return one.service->spec().name(); });
  return subject;
}

}  // namespace skein
