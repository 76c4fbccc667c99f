#include "actors/base/assignment_set.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/plan/node/drill.h"
#include "actors/plan/service/assignment.h"
#include "events/domain/file_versions.h"
#include "events/domain/image_pins.h"
#include "events/domain/service.h"
#include "events/domain/settings.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task_state.h"
#include "events/domain/volume_homes.h"

namespace skein {
namespace {

void add_files(const World& world, const TaskForNode& item, AssignedTask& assigned) {
  const ContainerSpec& container = item.spec->spec().task().container();
  for (const auto& [file, secret] : item.files) {
    const auto& references = secret ? container.secrets() : container.configs();
    for (const FileReference& reference : references) {
      if (reference.id() != file->id()) continue;
      const Result<Payload> payload = world.payload(file_versions::content_of(*file, reference));
      if (!payload) {
        spdlog::error("assignments: cannot read a secret or config task={} kind={} name={:?} error={:?}",
                      item.task->id(), secret ? "secret" : "config", file->spec().name(), payload.refusal().text);
        continue;
      }
      AssignedFile& added = *assigned.add_files();
      *added.mutable_reference() = reference;
      added.set_data(payload->data());
      added.set_secret(secret);
      added.set_templated(!file->spec().templating().empty());
    }
  }
}

void add_credentials(const World& world, AssignedTask& assigned) {
  const std::string& digest = assigned.spec().container().pull().auth_payload();
  if (digest.empty()) return;
  if (Result<Payload> payload = world.payload(digest)) assigned.set_registry_auth(payload->data());
}

}  // namespace

// The home of any service counts, because the node has one volume of that name. With volumes.wait, a task that is not
// on its home was placed before a release. It gets the index 1, so that a node which has lost the data rejects it.
// A task that follows no home may use what its node has, but must not create a volume that is elsewhere.
TaskForNode with_volume_homes(TaskForNode item, const ClusterPtr& cluster, const Storage& storage) {
  const ServiceSpec& spec = item.spec->spec();
  if (storage.volumes().empty() || spec.task().container().mounts().empty()) return item;
  const bool is_disposable = service::has_disposable_volumes(spec);
  const bool waits = !is_disposable && settings::is_on(cluster->spec(), settings::kVolumesWait);
  for (const service::LocalVolume& volume : service::plain_volumes(spec, item.task->slot())) {
    const VolumeHome* own = volume_homes::find(storage, {volume.name, spec.name()});
    const bool follows = !service::is_global(spec) && service::follows(spec, volume);
    AssignedVolumeHome told;
    told.set_volume(volume.name);
    std::string elsewhere;
    for (const VolumeHome* home : volume_homes::of_volume(storage, volume.name)) {
      if (home->node_id().empty() || (is_disposable && home == own)) continue;
      if (home->node_id() == item.task->node_id()) told.set_index(std::max(told.index(), home->index()));
      elsewhere = home->hostname();
    }
    if (told.index() == 0 && waits && follows && own != nullptr && !own->node_id().empty()) told.set_index(1);
    if (told.index() == 0 && waits && !follows && own == nullptr) told.set_elsewhere(elsewhere);
    if (told.index() != 0 || !told.elsewhere().empty()) item.volume_homes.push_back(std::move(told));
  }
  return item;
}

bool is_serving(const Task& task) { return !task.networks().empty() && task.status().state() == TASK_RUNNING; }

AssignmentSet::AssignmentSet(WorldPtr world, const std::vector<TaskForNode>& tasks) : world_{std::move(world)} {
  for (const TaskForNode& item : tasks)
    if (plan::concerns_node(*item.task)) tasks_[plan::InlineId{item.task->id()}] = item;
}

void AssignmentSet::let_go() {
  for (const auto& [id, item] : tasks_) heard_to_ = std::max(heard_to_, item.task->revision());
  tasks_ = plan::InlineIdMap<TaskForNode>{};  // clear() would keep the buckets
}

void AssignmentSet::restore(std::vector<TaskForNode> tasks) {
  for (TaskForNode& item : tasks) {
    if (!plan::concerns_node(*item.task)) continue;
    const std::string& id = item.task->id();
    if (item.task->revision() > heard_to_) changed_.insert(id);
    tasks_.insert_or_assign(plan::InlineId{id}, std::move(item));
  }
}

bool AssignmentSet::must_drain(const TaskForNode& item) const {
  if (item.removed || !is_serving(*item.task) || is_runnable_desired(item.task->desired())) return false;
  const TaskForNode* before = find(item.task->id());
  return before != nullptr && is_runnable_desired(before->task->desired());
}

bool AssignmentSet::take(const TaskForNode& item) {
  const std::string& id = item.task->id();
  if (item.removed) {
    tasks_.erase(plan::InlineId{id});  // the agent may know it, even if it was not among those that were restored
    changed_.erase(id);
    removed_.insert(id);
    return true;
  }
  if (!plan::concerns_node(*item.task)) return false;
  TaskForNode& known = tasks_[plan::InlineId{id}];
  if (known.task && known.task->revision() > item.task->revision()) return false;  // read since
  const bool news = !known.task || known.task->desired() != item.task->desired();
  known = item;
  if (news) changed_.insert(id);  // else its own report came back
  return news;
}

AssignedTask AssignmentSet::assigned(const TaskForNode& item) const {
  AssignedTask assigned = plan::assignment_of(*item.task, *item.spec);
  if (!assigned.spec().has_log_driver() && !default_log_.name().empty())
    *assigned.mutable_spec()->mutable_log_driver() = default_log_;
  if (item.adopted_image) *assigned.mutable_spec()->mutable_container()->mutable_pin() = *item.adopted_image;
  // Also a node of an earlier release then runs this image or none.
  if (image_pins::pinned(assigned.spec()) != nullptr)
    assigned.mutable_spec()->mutable_container()->set_image(image_pins::pin_or_name(assigned.spec()));
  for (const NetworkPtr& network : item.node_networks) *assigned.add_node_networks() = *network;
  if (world_->drill_since() != 0) plan::isolate(assigned);
  if (!is_runnable_desired(item.task->desired()) || is_terminal(item.task->status().state())) return assigned;
  assigned.mutable_volume_homes()->Assign(item.volume_homes.begin(), item.volume_homes.end());
  add_files(*world_, item, assigned);
  add_credentials(*world_, assigned);
  return assigned;
}

std::vector<AssignmentSet::Message> AssignmentSet::notify(const std::set<std::string>& ids, bool complete) const {
  std::vector<std::shared_ptr<wire::ToAgent>> parts;
  std::size_t bytes = 0;
  const auto open_part = [&] {
    if (!parts.empty()) parts.back()->mutable_assignments()->set_more(complete);
    parts.emplace_back(std::make_shared<wire::ToAgent>())->mutable_assignments()->set_complete(complete);
    bytes = 0;
  };
  open_part();
  std::vector<const TaskForNode*> items;  // orphans first, because the agent makes their successors wait
  items.reserve(ids.size());
  for (const std::string& id : ids) items.push_back(&tasks_.at(plan::InlineId{id}));
  std::stable_partition(items.begin(), items.end(),
                        [](const TaskForNode* item) { return item->task->status().state() == TASK_ORPHANED; });
  for (const TaskForNode* item : items) {
    AssignedTask task = assigned(*item);
    const std::size_t size = task.ByteSizeLong();
    if (bytes > 0 && bytes + size > kPartBytes) open_part();
    bytes += size;
    *parts.back()->mutable_assignments()->add_update() = std::move(task);
  }
  return {parts.begin(), parts.end()};
}

std::vector<AssignmentSet::Message> AssignmentSet::complete() {
  changed_.clear();
  removed_.clear();
  std::set<std::string> all;
  for (const auto& [id, item] : tasks_) all.insert(item.task->id());
  return notify(all, true);
}

std::vector<AssignmentSet::Message> AssignmentSet::changes() {
  std::vector<Message> messages;
  if (!removed_.empty()) {
    auto message = std::make_shared<wire::ToAgent>();
    for (const std::string& id : std::exchange(removed_, {})) message->mutable_assignments()->add_remove(id);
    messages.push_back(std::move(message));
  }
  if (changed_.empty()) return messages;
  for (Message& message : notify(std::exchange(changed_, {}), false)) messages.push_back(std::move(message));
  return messages;
}

const TaskForNode* AssignmentSet::find(std::string_view task_id) const {
  const auto item = tasks_.find(task_id);
  return item == tasks_.end() ? nullptr : &item->second;
}

std::vector<plan::TaskWithSpec> AssignmentSet::all() const {
  std::vector<plan::TaskWithSpec> tasks;
  tasks.reserve(tasks_.size());
  for (const auto& [id, item] : tasks_) tasks.push_back({item.task.get(), item.spec.get()});
  return tasks;
}

bool AssignmentSet::any_live() const {
  return std::any_of(tasks_.begin(), tasks_.end(),
                     [](const auto& one) { return !is_terminal(one.second.task->status().state()); });
}

std::vector<TaskPtr> AssignmentSet::not_ended() const {
  std::vector<TaskPtr> tasks;
  for (const auto& [id, item] : tasks_)
    if (!is_terminal(item.task->status().state())) tasks.push_back(item.task);
  std::sort(tasks.begin(), tasks.end(), [](const TaskPtr& a, const TaskPtr& b) { return a->id() < b->id(); });
  return tasks;
}

}  // namespace skein
