#include "actors/plan/network/mesh_task_table.h"

#include <algorithm>
#include <utility>

#include "events/base/fnv.h"
#include "events/views/copy_on_write.h"

namespace skein {

PackedMeshTask::PackedMeshTask(const MeshTask& task)
    : bytes_{task.SerializeAsString()},
      id_{place_of(task.id())},
      service_id_{place_of(task.service_id())},
      node_id_{place_of(task.node_id())},
      serving_{task.serving()} {}

// Protobuf encodes strings verbatim, so the search succeeds. An earlier match has the same bytes and is equally valid.
PackedMeshTask::Place PackedMeshTask::place_of(const std::string& field) const {
  return {static_cast<std::uint32_t>(bytes_.find(field)), static_cast<std::uint32_t>(field.size())};
}

const MeshTask& PackedMeshTask::unpack(MeshTask& task) const {
  CHECK(task.ParseFromString(bytes_), "cannot parse an encoded task");
  return task;
}

std::size_t MeshTaskTable::bucket_of(std::string_view id) { return fnv1a(id) % kBuckets; }

const MeshTaskTable::Bucket& MeshTaskTable::bucket(std::size_t number) const {
  static const Bucket kEmpty;
  return buckets_[number] ? *buckets_[number] : kEmpty;
}

MeshTaskPtr MeshTaskTable::find(std::string_view id) const {
  const Bucket& tasks = bucket(bucket_of(id));
  const auto at = std::ranges::lower_bound(tasks, id, {}, &PackedMeshTask::id);
  return at != tasks.end() && (*at)->id() == id ? *at : nullptr;
}

void MeshTaskTable::put(MeshTaskPtr task) {
  std::shared_ptr<Bucket>& shared = buckets_[bucket_of(task->id())];
  if (!shared) shared = std::make_shared<Bucket>();
  Bucket& tasks = copy_on_write(shared);
  const auto at = std::ranges::lower_bound(tasks, task->id(), {}, &PackedMeshTask::id);
  if (at != tasks.end() && (*at)->id() == task->id()) {
    *at = std::move(task);
    return;
  }
  tasks.insert(at, std::move(task));
  ++size_;
}

void MeshTaskTable::erase(std::string_view id) {
  const MeshTaskPtr task = find(id);
  if (task) size_ -= std::erase(copy_on_write(buckets_[bucket_of(id)]), task);
}

std::vector<const PackedMeshTask*> MeshTaskTable::by_id() const {
  std::vector<const PackedMeshTask*> all;
  all.reserve(size_);
  for (std::size_t number = 0; number < kBuckets; ++number)
    for (const MeshTaskPtr& task : bucket(number)) all.push_back(task.get());
  std::ranges::sort(all, {}, &PackedMeshTask::id);
  return all;
}

std::vector<ChangedMeshTask> MeshTaskTable::changes_since(const MeshTaskTable& before) const {
  std::vector<ChangedMeshTask> changes;
  for (std::size_t number = 0; number < kBuckets; ++number) {
    if (buckets_[number] == before.buckets_[number]) continue;
    const Bucket &from = before.bucket(number), &to = bucket(number);
    auto old = from.begin();
    for (const MeshTaskPtr& task : to) {
      for (; old != from.end() && *old != task && (*old)->id() < task->id(); ++old) changes.push_back({*old, nullptr});
      const bool is_known = old != from.end() && (*old == task || (*old)->id() == task->id());
      if (!is_known || *old != task) changes.push_back({is_known ? *old : nullptr, task});
      if (is_known) ++old;
    }
    for (; old != from.end(); ++old) changes.push_back({*old, nullptr});
  }
  return changes;
}

}  // namespace skein
