#include "events/views/task_table.h"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "events/base/check.h"
#include "events/base/id_map.h"
#include "events/base/prefetch.h"
#include "events/views/aggregates.h"
#include "events/views/copy_on_write.h"
#include "events/views/id_hash.h"

namespace skein {
namespace {

// Without an erasable error, so that managers have the same digest before and after they have erased it.
DigestSum digest_of_task(std::string_view bytes) {
  static_assert(TaskStatus::kErrorIsErasableFieldNumber == 75);
  if (!bytes.contains("\xd8\x04\x01")) return DigestSum::of(DigestKind::task, bytes);  // that field, if it is true
  Task task;
  if (!task.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !task.status().error_is_erasable())
    return DigestSum::of(DigestKind::task, bytes);
  task.mutable_status()->clear_error();
  return DigestSum::of(DigestKind::task, task);
}

// Enough for a digest, a node and a container id, so that most tasks of a replay are allocated once.
constexpr std::size_t kRoomForChanges = 160;

std::uint32_t hash_of_slot(std::uint32_t service, std::uint64_t slot) {
  return static_cast<std::uint32_t>(XXH3_64bits_withSeed(&slot, sizeof slot, service));
}

// Nothing is left to do for it: it ended, or it is as far as it should be.
bool is_settled(const Task& task) {
  return task.status().state() >= task.desired() || task.status().state() >= TASK_COMPLETE;
}

}  // namespace

void TaskTable::prefetch(std::span<const std::string_view> ids) const {
  ids = ids.first(std::min(ids.size(), kPrefetched));
  for (const std::string_view id : ids) by_id_.prefetch(hash_of_id(id));
  std::array<Number, kPrefetched> tasks{};
  std::size_t found = 0;
  for (const std::string_view id : ids)
    if (const Number task = by_id_.find(hash_of_id(id), [](Number) { return true; }); task != kNone)
      tasks[found++] = task;
  prefetch(std::span<const Number>{tasks}.first(found));
}

void TaskTable::prefetch(std::span<const Number> tasks) const {
  for (const Number task : tasks) prefetch_object(cell(task));
  for (const Number task : tasks) {
    const Cell& c = cell(task);
    c.live ? prefetch_object(*c.live) : prefetch_bytes(c.packed.get(), c.packed_size);
  }
  for (const Number task : tasks) {
    if (!cell(task).live) continue;
    const Task& live = cell(task).live->task;
    prefetch_object(live.status());
    for (const std::string* text : {&live.id(), &live.service_id(), &live.node_id()}) prefetch_line(text);
  }
  for (const Number task : tasks) {
    if (!cell(task).live) continue;
    const Task& live = cell(task).live->task;
    for (const std::string* text : {&live.id(), &live.service_id(), &live.node_id()}) prefetch_line(text->data());
  }
}

TaskTable::Number TaskTable::find(std::string_view id) const {
  return by_id_.find(hash_of_id(id), [&](Number n) { return this->id(n) == id; });
}

std::string_view TaskTable::id(Number task) const {
  const Cell& c = cell(task);
  return c.live ? std::string_view{c.live->task.id()} : packed_id(c.packed.get());
}

PackedTaskKeys TaskTable::keys(Number task) const {
  const Cell& c = cell(task);
  if (c.live) {
    const Task& t = c.live->task;
    return {t.id(), t.service_id(), t.node_id(), t.spec_version(), t.slot()};
  }
  const std::optional<PackedTaskKeys> read = packed_task_keys(bytes_of(c));
  CHECK(read, "a stored task is damaged");
  return *read;
}

TaskTable::Number TaskTable::take_cell() {
  if (!free_.empty()) {
    const Number task = free_.back();
    free_.pop_back();
    return task;
  }
  if (used_ % kChunk == 0) chunks_.push_back(std::make_unique<std::array<Cell, kChunk>>());
  CHECK(used_ < kNone, "too many tasks");
  return used_++;
}

// Into the indexes.
void TaskTable::file(Number task, const PackedTaskKeys& keys) {
  CHECK(!keys.id.empty() && keys.id.size() < 128, "task id does not fit");
  Cell& c = cell(task);
  c.id_hash = hash_of_id(keys.id);
  c.id_head = head_of_id(keys.id);
  c.slot = keys.slot;
  by_id_.insert(task, c.id_hash);
  c.service = by_service_.join(keys.service_id, task);
  c.node = by_node_.join(keys.node_id, task);
  link_slot(task);
}

TaskTable::Number TaskTable::add(Task task) {
  const Number number = take_cell();
  Cell& c = cell(number);
  c.live = std::make_shared<LiveTask>();
  c.live->task = std::move(task);
  file(number, keys(number));
  note_dirty(number);
  return number;
}

void TaskTable::add_packed(std::string_view bytes, const PackedTaskKeys& keys) {
  const Number number = take_cell();
  pack(cell(number), bytes);
  file(number, keys);
  sum_ += digest_of_task(bytes);
}

void TaskTable::add_changing(std::string_view bytes, const PackedTaskKeys& keys) {
  const Number number = take_cell();
  replace_bytes(number, bytes);
  file(number, keys);
  note_dirty(number);
}

DigestSum TaskTable::counted(const Cell& c) {
  if (c.live) return c.live->counted;
  if (c.dirty) return {};
  if (c.room == 0) return digest_of_task(bytes_of(c));
  DigestSum digest;
  std::memcpy(static_cast<void*>(&digest), &c.packed[c.packed_size], sizeof digest);
  return digest;
}

std::string_view TaskTable::edit_bytes(Number task) {
  Cell& c = cell(task);
  if (c.live || !c.dirty) sum_ -= counted(c);
  if (c.live) pack(c, serialise(c.live->task));
  note_dirty(task);
  return bytes_of(c);
}

void TaskTable::replace_bytes(Number task, std::string_view bytes) {
  Cell& c = cell(task);
  std::size_t capacity = c.packed_size + c.room;
  if (capacity < bytes.size() + sizeof(DigestSum) || capacity > bytes.size() + 2 * kRoomForChanges) {
    capacity = bytes.size() + kRoomForChanges;
    c.packed = std::make_unique_for_overwrite<char[]>(capacity);
  }
  c.packed_size = static_cast<std::uint32_t>(bytes.size());
  c.room = static_cast<std::uint16_t>(capacity - bytes.size());
  std::memcpy(c.packed.get(), bytes.data(), bytes.size());
}

Task& TaskTable::edit(Number task) {
  Cell& c = cell(task);
  if (!c.live) make_live(c);
  LiveTask& live = copy_on_write(c.live);
  note_dirty(task);
  return live.task;
}

void TaskTable::make_live(Cell& c) {
  auto live = std::make_shared<LiveTask>();
  CHECK(live->task.ParseFromArray(c.packed.get(), static_cast<int>(c.packed_size)));
  live->counted = counted(c);
  c.live = std::move(live);
  c.packed.reset();
}

void TaskTable::note_dirty(Number task) {
  if (std::exchange(cell(task).dirty, true)) return;
  dirty_.push_back(task);
}

void TaskTable::edited(Number task) { set_node(task, cell(task).live->task.node_id()); }

void TaskTable::set_node(Number task, std::string_view node_id) {
  Cell& c = cell(task);
  if (by_node_.id(c.node.group) == node_id) return;
  const Number moved = by_node_.leave(c.node);
  if (moved != kNone) cell(moved).node.at = c.node.at;
  c.node = by_node_.join(node_id, task);
}

void TaskTable::remove(Number task) {
  Cell& c = cell(task);
  sum_ -= counted(c);
  unlink_slot(task);
  leave_groups(task);
  by_id_.erase(task, c.id_hash);
  c = Cell{};
  free_.push_back(task);
}

void TaskTable::leave_groups(Number task) {
  const Cell& c = cell(task);
  const Number moved_in_service = by_service_.leave(c.service);
  if (moved_in_service != kNone) cell(moved_in_service).service.at = c.service.at;
  const Number moved_on_node = by_node_.leave(c.node);
  if (moved_on_node != kNone) cell(moved_on_node).node.at = c.node.at;
}

std::shared_ptr<const Task> TaskTable::get(Number task) const {
  const Cell& c = cell(task);
  if (c.live) return {c.live, &c.live->task};
  auto fresh = std::make_shared<Task>();
  CHECK(fresh->ParseFromArray(c.packed.get(), static_cast<int>(c.packed_size)));
  return fresh;
}

void TaskTable::append_bytes(Number task, std::string& out) const {
  const Cell& c = cell(task);
  if (c.packed) out.append(c.packed.get(), c.packed_size);
  if (c.live) c.live->task.AppendToString(&out);
}

std::size_t TaskTable::size_of(Number task) const {
  const Cell& c = cell(task);
  return c.live ? c.live->task.ByteSizeLong() : c.packed_size;
}

std::vector<TaskBytes> TaskTable::bytes() const {
  std::vector<TaskBytes> out;
  out.reserve(chunks_.size());
  for (Number n = 0; n < used_; ++n) {
    if (n % kChunk == 0) out.emplace_back().sizes.reserve(kChunk);
    TaskBytes& some = out.back();
    const std::size_t before = some.bytes.size();
    append_bytes(n, some.bytes);
    if (some.bytes.size() > before) some.sizes.push_back(static_cast<std::uint32_t>(some.bytes.size() - before));
  }
  return out;
}

std::uint32_t TaskTable::slot_hash(Number task) const {
  return hash_of_slot(cell(task).service.group, cell(task).slot);
}

TaskTable::Number TaskTable::first_in_slot(std::uint32_t service, std::uint64_t slot) const {
  return by_slot_.find(hash_of_slot(service, slot),
                       [&](Number n) { return cell(n).service.group == service && cell(n).slot == slot; });
}

void TaskTable::link_slot(Number task) {
  Cell& c = cell(task);
  const Number first = first_in_slot(c.service.group, c.slot);
  if (first == kNone) {
    by_slot_.insert(task, slot_hash(task));
    return;
  }
  c.slot_after = first;
  cell(first).slot_before = task;
  by_slot_.replace(first, task, slot_hash(task));
}

void TaskTable::unlink_slot(Number task) {
  const Cell& c = cell(task);
  if (c.slot_after != kNone) cell(c.slot_after).slot_before = c.slot_before;
  if (c.slot_before != kNone) {
    cell(c.slot_before).slot_after = c.slot_after;
  } else if (c.slot_after != kNone) {
    by_slot_.replace(task, c.slot_after, slot_hash(task));
  } else {
    by_slot_.erase(task, slot_hash(task));
  }
}

std::vector<TaskTable::Number> TaskTable::sorted(std::span<const Number> tasks) const {
  std::vector<Number> out{tasks.begin(), tasks.end()};
  std::sort(out.begin(), out.end(), [this](Number a, Number b) {
    const std::uint64_t head_a = cell(a).id_head;
    const std::uint64_t head_b = cell(b).id_head;
    return head_a != head_b ? head_a < head_b : id(a) < id(b);
  });
  return out;
}

std::vector<TaskTable::Number> TaskTable::all() const {
  std::vector<Number> out;
  out.reserve(size());
  for (Number n = 0; n < used_; ++n) {
    if (cell(n).live || cell(n).packed) out.push_back(n);
  }
  return sorted(out);
}

std::vector<TaskTable::Number> TaskTable::all_by_service() const {
  std::vector<Number> out;
  out.reserve(size());
  for (const std::string_view service_id : by_service_.ids()) {
    const std::vector<Number> tasks = of_service(service_id);
    out.insert(out.end(), tasks.begin(), tasks.end());
  }
  return out;
}

std::vector<TaskProgress> TaskTable::progress_in_service(std::string_view service_id) const {
  return progress(by_service_.members(service_id));
}

std::vector<TaskProgress> TaskTable::progress(std::span<const Number> members) const {
  std::vector<TaskProgress> out;
  out.reserve(members.size());
  each_of(members, [&](Number task) {
    const Cell& c = cell(task);
    out.push_back(c.live ? progress_of(c.live->task) : progress_of(bytes_of(c)));
  });
  return out;
}

std::vector<TaskTable::Number> TaskTable::in_slot(std::string_view service_id, std::uint64_t slot) const {
  const std::uint32_t service = by_service_.number(service_id);
  if (service == TaskGroups::kNoTask) return {};
  std::vector<Number> out;
  for (Number n = first_in_slot(service, slot); n != kNone; n = cell(n).slot_after) out.push_back(n);
  return sorted(out);
}

std::vector<TaskTable::Number> TaskTable::with_prefix(std::string_view prefix) const {
  const std::size_t shared_bytes = std::min<std::size_t>(prefix.size(), 8);
  const std::uint64_t mask = shared_bytes == 0 ? 0 : ~std::uint64_t{0} << (8 * (8 - shared_bytes));
  const std::uint64_t head = head_of_id(prefix) & mask;
  std::vector<Number> out;
  for (Number n = 0; n < used_; ++n) {
    const Cell& c = cell(n);
    if ((c.id_head & mask) != head || (!c.live && !c.packed)) continue;
    if (id(n).starts_with(prefix)) out.push_back(n);
  }
  return sorted(out);
}

std::vector<TaskTable::Number> TaskTable::with_container(std::string_view id_prefix) const {
  std::vector<Number> out;
  for (Number n = 0; n < used_; ++n) {
    const Cell& c = cell(n);
    if (!c.live &&
        (!c.packed || ::memmem(c.packed.get(), c.packed_size, id_prefix.data(), id_prefix.size()) == nullptr))
      continue;
    if (get(n)->status().container_id().starts_with(id_prefix)) out.push_back(n);
  }
  return sorted(out);
}

void TaskTable::settle() {
  for (const Number n : dirty_)
    if (cell(n).dirty) count(cell(n));
  dirty_.clear();
  pack_at_ = kDirtyLimit;
}

void TaskTable::pack_settled() {
  std::erase_if(dirty_, [this](Number n) {
    Cell& c = cell(n);
    if (!c.dirty) return true;
    if (c.live && !is_settled(c.live->task)) return false;
    count(c);
    return true;
  });
  pack_at_ = std::max(kDirtyLimit, 2 * dirty_.size());
}

// Brings sum_ up to date for a changed task, and packs it if it is settled.
void TaskTable::count(Cell& c) {
  const std::string_view bytes = c.live ? serialise(c.live->task) : bytes_of(c);
  const DigestSum digest = digest_of_task(bytes);
  sum_ += digest;
  c.dirty = false;
  if (!c.live) return (void)std::memcpy(&c.packed[c.packed_size], &digest, sizeof digest);
  sum_ -= std::exchange(c.live->counted, digest);
  if (is_settled(c.live->task)) pack(c, bytes);
}

std::string_view TaskTable::serialise(const Task& task) {
  buffer_.resize(task.ByteSizeLong());
  task.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(buffer_.data()));
  return buffer_;
}

void TaskTable::pack(Cell& c, std::string_view bytes) {
  c.packed_size = static_cast<std::uint32_t>(bytes.size());
  c.room = 0;
  c.packed = std::make_unique_for_overwrite<char[]>(bytes.size());
  std::memcpy(c.packed.get(), bytes.data(), bytes.size());
  c.live.reset();
}

}  // namespace skein
