#include "tests/actors/plan/canary_world.h"

#include <algorithm>
#include <array>
#include <vector>

#include "events/base/check.h"
#include "events/domain/service_dirty.h"

namespace skein::plan {
namespace {

void put_label(ServiceSpec& spec, const std::string& key, const std::string& value) {
  auto& labels = *spec.mutable_labels();
  const auto others = [&](const Label& label) { return label.key() == key; };
  labels.erase(std::remove_if(labels.begin(), labels.end(), others), labels.end());
  if (value.empty()) return;
  Label& label = *labels.Add();
  label.set_key(key);
  label.set_value(value);
}

void update_to(ServiceWorld& world, const ServiceSpec& spec) {
  UpdateService command;
  *command.mutable_spec() = spec;
  const Result<void> updated = world.update(command);
  CHECK(updated, "the update is refused");
}

}  // namespace

CanaryWorld::CanaryWorld(const std::string& steps, std::uint64_t replicas, std::uint64_t seed) : rng{seed} {
  now_ns = 1000 * kSecond_ns;
  for (const char* id : {"n1", "n2", "n3"}) {
    nodes[id].set_id(id);
    nodes[id].mutable_status()->set_state(NodeStatus::READY);
  }
  ServiceSpec spec;
  spec.set_name("web");
  replicas == 0 ? void(spec.mutable_global()) : spec.mutable_replicated()->set_replicas(replicas);
  spec.mutable_task()->mutable_container()->set_image("v1");
  spec.mutable_task()->mutable_restart()->set_delay_ns(0);
  put_label(spec, "skein.canary", steps);
  put_label(spec, "skein.http.host", "web.example");
  put_label(spec, "skein.http.port", "80");
  set_spec(spec);
  rest();
  now_ns += kSecond_ns;
}

void CanaryWorld::set_label(const std::string& key, const std::string& value) {
  ServiceSpec spec = service()->spec();
  put_label(spec, key, value);
  if (key == "skein.http.host" && value.empty()) put_label(spec, "skein.http.port", "");
  update_to(*this, spec);
}

void CanaryWorld::deploy(const std::string& image) {
  ServiceSpec spec = service()->spec();
  spec.mutable_task()->mutable_container()->set_image(image);
  update_to(*this, spec);
}

void CanaryWorld::scale(std::uint64_t replicas) {
  ServiceSpec spec = service()->spec();
  if (spec.has_replicated()) spec.mutable_replicated()->set_replicas(replicas);
  update_to(*this, spec);
}

void CanaryWorld::lose_lead() {
  watch = {};
  watch.follow(*service(), now_ns);
}

bool CanaryWorld::move_tasks() {
  bool moved = false;
  for (const auto& [id, task] : tasks) {
    const TaskState state = task.status().state();
    if (state == TASK_PENDING && wanted(task)) {
      const std::string node = task.node_id().empty() ? "n" + std::to_string(1 + rng.below(3)) : task.node_id();
      const bool is_open = nodes.at(node).spec().availability() == NodeSpec::ACTIVE;
      moved |= (is_open || task.node_id().empty()) && assign(id, is_open ? node : "n1");
    }
    if (state == TASK_PENDING || ended(task) || state == task.desired()) continue;
    observe(id, !wanted(task) ? TASK_SHUTDOWN : state < TASK_READY ? TASK_READY : TASK_RUNNING);
    moved = true;
  }
  return moved;
}

void CanaryWorld::rest() {
  for (int looks = 0;; ++looks) {
    CHECK(looks < 500, "the plans have no end");
    const ReconcilePlan next = plan();
    carry_out(next);
    ++now_ns;
    if (!move_tasks() && next.new_tasks.empty() && next.desired_changes.empty() && !next.progress && !next.canary)
      return;
  }
}

void CanaryWorld::second(std::uint64_t requests) {
  std::array<std::vector<const Task*>, 2> groups;  // old, up to date
  for (const auto& [id, task] : tasks)
    if (running(task)) groups.at(tasks_dirty(spec_of(task), *service()) ? 0 : 1).push_back(&task);
  std::map<const Task*, TaskTraffic> counted;
  for (std::uint64_t i = 0; i < requests; ++i) {
    const std::size_t chosen = rng.below(100) < canary().percent() ? 1 : 0;
    const std::vector<const Task*>& group = groups.at(groups.at(chosen).empty() ? 1 - chosen : chosen);
    if (group.empty()) break;
    const Task* task = group[rng.below(group.size())];
    const std::string image = image_of(*task);
    TaskTraffic& traffic = counted[task];
    traffic.set_requests(traffic.requests() + 1);
    if (static_cast<double>(rng.below(1'000'000)) < failure_chance[image] * 1e6)
      traffic.set_failed(traffic.failed() + 1);
    ++served[image];
  }
  for (const auto& [task, traffic] : counted) watch.count(*service(), {task, &spec_of(*task)}, traffic);
  now_ns += kSecond_ns;
  rest();
}

const Task* CanaryWorld::running_task(const std::string& image) const {
  for (const auto& [id, task] : tasks)
    if (running(task) && image_of(task) == image) return &task;
  return nullptr;
}

std::size_t CanaryWorld::count_running(const std::string& image) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      tasks, [&](const auto& each) { return running(each.second) && image_of(each.second) == image; }));
}

}  // namespace skein::plan
