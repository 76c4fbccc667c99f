#include "events/views/task_groups.h"

#include <algorithm>

#include "events/base/check.h"
#include "events/views/id_hash.h"

namespace skein {
namespace {

// The group of tasks without a node is emptied and filled again all the time, so a small list is kept for the next use.
constexpr std::size_t kReusedMembersMax = 16;

}  // namespace

TaskGroups::Seat TaskGroups::join(std::string_view id, std::uint32_t task) {
  std::uint32_t group = number(id);
  if (group == kNoTask) group = open(id);
  auto& members = groups_[group].members;
  members.push_back(task);
  return Seat{group, static_cast<std::uint32_t>(members.size() - 1)};
}

std::uint32_t TaskGroups::open(std::string_view id) {
  std::uint32_t group = static_cast<std::uint32_t>(groups_.size());
  if (free_.empty()) {
    groups_.emplace_back();
  } else {
    group = free_.back();
    free_.pop_back();
  }
  groups_[group].id = id;
  by_id_.insert(group, hash_of_id(id));
  return group;
}

std::uint32_t TaskGroups::leave(Seat seat) {
  Group& group = groups_[seat.group];
  CHECK(seat.at < group.members.size(), "task is not in its group");
  const std::uint32_t last = group.members.back();
  const bool moved = seat.at + 1 < group.members.size();
  group.members[seat.at] = last;
  group.members.pop_back();
  if (group.members.empty()) {
    by_id_.erase(seat.group, hash_of_id(group.id));
    if (group.members.capacity() > kReusedMembersMax) group.members.shrink_to_fit();
    free_.push_back(seat.group);
  }
  return moved ? last : kNoTask;
}

std::vector<std::string_view> TaskGroups::ids() const {
  std::vector<std::string_view> ids;
  for (const Group& group : groups_)
    if (!group.members.empty()) ids.emplace_back(group.id);
  std::ranges::sort(ids);
  return ids;
}

std::span<const std::uint32_t> TaskGroups::members(std::string_view id) const {
  const std::uint32_t group = number(id);
  if (group == kNoTask) return {};
  return groups_[group].members;
}

std::uint32_t TaskGroups::number(std::string_view id) const {
  return by_id_.find(hash_of_id(id), [&](std::uint32_t group) { return groups_[group].id == id; });
}

}  // namespace skein
