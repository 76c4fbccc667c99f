#include "actors/rehearsal/outage_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "actors/plan/service/slots.h"
#include "actors/rehearsal/outage_volumes.h"
#include "events/base/duration.h"
#include "events/domain/image_pins.h"
#include "events/domain/service.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/volume_homes.h"
#include "events/views/ran_images.h"

namespace skein::outage {
namespace {

constexpr std::size_t kHostsNamedMax = 5;

std::string counted_tasks(std::size_t count) { return count == 1 ? "1 task" : fmt::format("{} tasks", count); }

// "node1, node2 and 7 more"
std::string hosts_of(const View& view, const NodeIds& ids) {
  std::vector<std::string> names;
  for (const std::string& id : ids)
    if (const NodePtr node = view.node(id)) names.push_back(node->description().hostname());
  std::ranges::sort(names);
  const std::size_t more = names.size() - std::min(names.size(), kHostsNamedMax);
  names.resize(names.size() - more);
  return fmt::format("{}{}", fmt::join(names, ", "), more == 0 ? "" : fmt::format(" and {} more", more));
}

bool is_ready_node(const View& view, const std::string& id) {
  const NodePtr node = view.node(id);
  return node && node->status().state() == NodeStatus::READY;
}

bool comes_from_registry(const Failure& failure, const Service& of, const std::vector<Facts::Holder>& holders) {
  const auto has_digest = [](const ExactImage& image) { return !image.digest().empty(); };
  if (const ExactImage* pinned = image_pins::pinned(of.spec().task())) return has_digest(*pinned);
  const ServicePtr real = failure.given.service(of.id());
  return of.spec().task().container().image().find('@') != std::string::npos ||
         std::ranges::any_of(holders, &Facts::Holder::from_registry) ||
         (real && std::ranges::any_of(ran_images(failure.given, *real), has_digest));
}

// ---- managers ------------------------------------------------------------------------------------------------------

struct Majority {
  std::size_t voters = 0, left = 0;
  std::size_t needed() const { return voters / 2 + 1; }
};

Majority majority_of(const Failure& failure) {
  NodeIds voters;
  for (const RaftPeer& peer : failure.given.managers())
    if (!peer.learner()) voters.insert(peer.id());
  if (voters.empty())  // the log has no change of the membership
    for (const NodePtr& node : failure.given.nodes())
      if (node->role() == MANAGER) voters.insert(node->id());
  const auto is_left = [&](const std::string& id) {
    return !failure.failed.contains(id) && !failure.facts.unreachable.contains(id) && is_ready_node(failure.given, id);
  };
  return {voters.size(), static_cast<std::size_t>(std::ranges::count_if(voters, is_left))};
}

// ---- data ----------------------------------------------------------------------------------------------------------

// `after`: nullptr if nothing is replaced.
void add_lost_data(const Failure& failure, const View* after, Report& report) {
  add_volume_findings(failure, after, report);
  for (const VolumeHome& home : failure.before.storage()->volumes()) {
    if (!failure.failed.contains(home.node_id())) continue;
    const auto& elsewhere = failure.before.node(home.node_id())->description().mounted_volumes();
    if (std::ranges::find(elsewhere, home.volume()) != elsewhere.end()) continue;
    const ServicePtr owner = failure.before.service_named(home.service());
    const bool is_needed = owner && (!owner->spec().has_replicated() || owner->spec().replicated().replicas() > 0);
    std::string text = fmt::format("the data of volume {} is only on {}", home.volume(), home.hostname());
    const VolumeHome* then =
        after == nullptr ? nullptr : volume_homes::find(*after->storage(), {home.volume(), home.service()});
    if (!is_needed)
      text += owner ? "; the service has no replicas" : "; the service was removed";
    else if (then != nullptr && !then->node_id().empty() && then->node_id() != home.node_id())
      text += fmt::format("; its task starts on {} without it", then->hostname());
    report.findings.push_back({Kind::data, is_needed, home.service(), home.volume(), 0, std::move(text)});
  }
}

bool has_unowned_data(const ServiceSpec& spec) {
  const auto is_bound = [](const Mount& mount) { return mount.type() == Mount::BIND; };
  const auto is_unowned = [&](const service::LocalVolume& volume) { return !service::follows(spec, volume); };
  return std::ranges::any_of(spec.task().container().mounts(), is_bound) ||
         (!service::has_disposable_volumes(spec) && std::ranges::any_of(service::local_volumes(spec, 1), is_unowned));
}

// ---- tasks ---------------------------------------------------------------------------------------------------------

// The tasks of one service. A slot counts once, also while an update has two tasks in it.
struct Placed {
  std::map<plan::SlotKey, TaskPtr> slots;        // on nodes that are ready
  std::map<plan::SlotKey, std::string> waiting;  // why, of the others
};

Placed placed_in(const View& view, const Service& of) {
  Placed placed;
  for (const TaskPtr& task : view.tasks_of_service(of.id())) {
    if (!plan::live(*task)) continue;
    const plan::SlotKey key{task->slot(), service::is_global(of.spec()) ? task->node_id() : ""};
    if (task->status().state() < TASK_ASSIGNED)
      placed.waiting.emplace(key, task->status().error());
    else if (is_ready_node(view, task->node_id()))
      placed.slots.emplace(key, task);
  }
  std::erase_if(placed.waiting, [&](const auto& each) { return placed.slots.contains(each.first); });
  return placed;
}

struct RunningTasks {
  std::size_t lost = 0, left = 0;
};

RunningTasks running_tasks(const Failure& failure, const Service& of) {
  RunningTasks count;
  for (const TaskPtr& task : failure.given.tasks_of_service(of.id()))
    if (plan::running(*task) && is_ready_node(failure.given, task->node_id()))
      ++(failure.failed.contains(task->node_id()) ? count.lost : count.left);
  return count;
}

std::vector<ServicePtr> services_on(const View& view, const NodeIds& nodes) {
  std::set<std::string> ids;
  for (const std::string& node : nodes)
    for (const TaskPtr& task : view.tasks_on_node(node))
      if (plan::live(*task)) ids.insert(task->service_id());
  std::vector<ServicePtr> services;
  for (const std::string& id : ids)
    if (ServicePtr each = view.service(id)) services.push_back(std::move(each));
  return services;
}

std::string tasks_left_words(std::size_t left, std::size_t before) {
  return left == 0 ? "the service stays down" : fmt::format("{} of {} tasks are left", left, before);
}

// What becomes of one service that has tasks on the failed nodes.
class ServiceOutage {
 public:
  ServiceOutage(const Failure& failure, const View& after, const Service& of, Report& report)
      : failure_{failure},
        after_{after},
        service_{of},
        report_{report},
        was_{placed_in(failure.before, of)},
        is_{placed_in(after, of)} {
    for (const auto& [slot, task] : is_.slots)
      if (!failure.before.task(task->id())) started_.push_back(task);
  }

  void add_findings() {
    const std::size_t without_image = check_image();
    check_places(is_.slots.size() - without_image);
    report_.moved += started_.size() - without_image;
    if (started_.empty()) return;
    if (spec().task().resources().reservations().memory_bytes() == 0) leave_unchecked(Unchecked::memory);
    if (has_unowned_data(spec())) leave_unchecked(Unchecked::local_data);
    if (started_.size() > without_image) check_interruption();
  }

 private:
  const ServiceSpec& spec() const { return service_.spec(); }
  void leave_unchecked(Unchecked topic) { report_.unchecked[topic].insert(spec().name()); }
  void add(Kind kind, std::size_t tasks, std::string text, std::string object = {}) {
    report_.findings.push_back(
        {kind, kind != Kind::interruption, spec().name(), std::move(object), tasks, std::move(text)});
  }

  // A global service loses the tasks of the failed nodes by design.
  void check_places(std::size_t left) {
    if (is_.slots.size() >= was_.slots.size()) return;
    std::size_t missing = was_.slots.size() - is_.slots.size();
    const std::string rest = tasks_left_words(left, was_.slots.size());
    if (service::is_global(spec())) {
      if (left == 0) add(Kind::no_node, missing, rest + ": no other node runs it");
      return;
    }
    std::map<std::string, std::size_t> reasons;
    for (const auto& [slot, why] : is_.waiting)
      if (!was_.waiting.contains(slot)) ++reasons[why];
    if (reasons.empty() && !is_.waiting.empty())  // a task that already waited has taken the place
      reasons[is_.waiting.begin()->second] = missing;
    for (const auto& [why, waiting] : reasons) {
      const std::size_t count = std::min(waiting, missing);
      if (count > 0) add(Kind::no_node, count, fmt::format("{}; {} cannot start: {}", rest, counted_tasks(count), why));
      missing -= count;
    }
    if (missing > 0)
      add(Kind::no_node, missing,
          fmt::format("{}; its restart policy does not replace {}", rest, counted_tasks(missing)));
  }

  // Returns how many new tasks cannot get their image.
  std::size_t check_image() {
    if (started_.empty() || service::is_global(spec())) return 0;
    const std::string image = image_pins::pin_or_name(spec().task());
    const bool is_known = failure_.facts.images && failure_.facts.images->contains(image);
    const auto holders = is_known ? failure_.facts.images->at(image) : std::vector<Facts::Holder>{};
    NodeIds lost, left;
    for (const Facts::Holder& holder : holders)
      (is_ready_node(after_, holder.node_id) ? left : lost).insert(holder.node_id);
    const auto is_supplier = [&](const std::string& id) {
      return is_ready_node(after_, id) && image_pins::supplies_images(*after_.node(id));
    };
    NodeIds lacking;
    for (const TaskPtr& task : started_)
      if (!left.contains(task->node_id())) lacking.insert(task->node_id());
    if (lacking.empty() || std::ranges::any_of(left, is_supplier)) return 0;
    if (comes_from_registry(failure_, service_, holders)) return leave_unchecked(Unchecked::registry), 0;
    const auto may_have_it = [&](const std::string& id) { return lacking.contains(id) || is_supplier(id); };
    if (!is_known || std::ranges::any_of(failure_.facts.silent, may_have_it))
      return leave_unchecked(Unchecked::images), 0;
    const auto count = static_cast<std::size_t>(
        std::ranges::count_if(started_, [&](const TaskPtr& task) { return lacking.contains(task->node_id()); }));
    add(Kind::image, count,
        fmt::format("{}; {} cannot start on {}: image {} {}",
                    tasks_left_words(is_.slots.size() - count, was_.slots.size()), counted_tasks(count),
                    hosts_of(after_, lacking), image, whereabouts(lost, left)),
        image);
    return count;
  }

  std::string whereabouts(const NodeIds& lost, const NodeIds& left) const {
    if (!left.empty()) return "is only on workers without the label skein.images=share: " + hosts_of(after_, left);
    if (lost.empty()) return "is on no node and did not come from a registry";
    return "is only on " + hosts_of(after_, lost) + " and did not come from a registry";
  }

  void check_interruption() {
    const RunningTasks running = running_tasks(failure_, service_);
    if (running.lost == 0 || running.left > 0) return;
    NodeIds nodes;
    for (const TaskPtr& task : started_) nodes.insert(task->node_id());
    std::string text = "down until a new task runs on " + hosts_of(after_, nodes);
    if (const std::int64_t wait_ns = service::failover_after_ns(spec()).value_or(0); wait_ns > 0)
      text += ", at least " + go_duration(wait_ns) + " (skein.failover-after)";
    add(Kind::interruption, running.lost, std::move(text));
  }

  const Failure& failure_;
  const View& after_;
  const Service& service_;
  Report& report_;
  const Placed was_, is_;
  std::vector<TaskPtr> started_;  // because of the failure
};

// A cron job has no task between its runs, and needs its image for the next one.
void check_cron_image(const Failure& failure, const Service& job, Report& report) {
  const std::string image = image_pins::pin_or_name(job.spec().task());
  const auto leave_unchecked = [&](Unchecked topic) { report.unchecked[topic].insert(job.spec().name()); };
  if (!failure.facts.images || !failure.facts.images->contains(image)) return leave_unchecked(Unchecked::images);
  const std::vector<Facts::Holder>& holders = failure.facts.images->at(image);
  NodeIds lost;
  for (const Facts::Holder& holder : holders) lost.insert(holder.node_id);
  if (lost.empty() || !std::ranges::includes(failure.failed, lost)) return;
  if (comes_from_registry(failure, job, holders)) return leave_unchecked(Unchecked::registry);
  const auto may_have_it = [&](const std::string& id) {
    return !failure.failed.contains(id) && is_ready_node(failure.given, id);
  };
  if (std::ranges::any_of(failure.facts.silent, may_have_it)) return leave_unchecked(Unchecked::images);
  report.findings.push_back(
      {Kind::image, true, job.spec().name(), image, 0,
       fmt::format("its next run cannot start: image {} is only on {} and did not come from a registry", image,
                   hosts_of(failure.given, lost))});
}

Report empty_report(const Failure& failure) {
  Report report;
  report.failed = failure.failed;
  for (const std::string& id : failure.failed)
    report.hostnames.push_back(failure.given.node(id)->description().hostname());
  for (const ServicePtr& each : services_on(failure.given, failure.failed))
    if (service::is_job(each->spec())) report.unchecked[Unchecked::jobs].insert(each->spec().name());
  return report;
}

void sort_findings(Report& report) {
  std::ranges::stable_sort(report.findings, {},
                           [](const Finding& finding) { return std::tie(finding.kind, finding.service); });
}

}  // namespace

bool lacks_majority(const Failure& failure) {
  const Majority majority = majority_of(failure);
  return majority.left < majority.needed();
}

Report report_without_leader(const Failure& failure) {
  Report report = empty_report(failure);
  const Majority majority = majority_of(failure);
  report.findings.push_back(
      {Kind::majority,
       true,
       {},
       {},
       0,
       fmt::format("{} of {} managers are left, and a majority is {}: no task is replaced, and nothing can be changed",
                   majority.left, majority.voters, majority.needed())});
  add_lost_data(failure, nullptr, report);
  for (const ServicePtr& each : services_on(failure.given, failure.failed)) {
    const RunningTasks running = running_tasks(failure, *each);
    if (running.lost == 0 || service::is_job(each->spec()) || (service::is_global(each->spec()) && running.left > 0))
      continue;
    report.findings.push_back(
        {Kind::no_node,
         true,
         each->spec().name(),
         {},
         running.lost,
         fmt::format("{}; no manager leads to replace {}", tasks_left_words(running.left, running.left + running.lost),
                     counted_tasks(running.lost))});
  }
  sort_findings(report);
  return report;
}

Report report_of(const Failure& failure, const View& after) {
  Report report = empty_report(failure);
  add_lost_data(failure, &after, report);
  for (const ServicePtr& each : services_on(failure.before, failure.failed))
    if (!service::is_job(each->spec())) ServiceOutage{failure, after, *each, report}.add_findings();
  for (const ServicePtr& each : failure.before.services())
    if (each->spec().has_replicated_job() && service::cron_of(each->spec())) check_cron_image(failure, *each, report);
  sort_findings(report);
  return report;
}

}  // namespace skein::outage
