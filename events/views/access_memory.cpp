#include "events/views/access_memory.h"

#include <ranges>
#include <utility>

namespace skein {
namespace {

constexpr std::string_view kPrefix = "access ";

// "access NODE ...": whose report it is; empty: the command is another one.
std::string_view node_in(std::string_view command_id) {
  if (!command_id.starts_with(kPrefix)) return {};
  command_id.remove_prefix(kPrefix.size());
  return command_id.substr(0, command_id.find(' '));
}

// `first_ns`: when the first access was; 0: there is none.
std::string id_of(const std::string& node_id, std::int64_t first_ns, int accesses, const AccessesDropped& dropped) {
  std::string id = std::string{kPrefix} + node_id;
  for (const std::int64_t number : {first_ns, std::int64_t{accesses}, dropped.until_ns()})
    id += " " + std::to_string(number);
  return id + " " + std::to_string(dropped.count());
}

}  // namespace

std::string access_command_id(const LogAccess& report) {
  const std::int64_t first_ns = report.accesses().empty() ? 0 : report.accesses(0).access().at_ns();
  return id_of(report.node_id(), first_ns, report.accesses_size(), report.dropped());
}

void AccessMemory::note(const Record& record) {
  std::int64_t first_ns = 0;
  int accesses = 0;
  AccessesDropped dropped;
  for (const Event& event : record.events()) {
    if (event.has_access_logged() && accesses++ == 0) first_ns = event.access_logged().at_ns();
    if (event.has_accesses_dropped()) dropped = event.accesses_dropped();
    if (event.has_node_removed()) last_.erase(event.id());
  }
  if (accesses == 0 && dropped.count() == 0) return;
  RememberedCommand report;
  report.set_object_id(record.origin().node_id());
  report.set_command_id(id_of(report.object_id(), first_ns, accesses, dropped));
  report.set_index(record.index());
  restore(report);
}

bool AccessMemory::restore(const RememberedCommand& command) {
  if (command.object_id().empty() || node_in(command.command_id()) != command.object_id()) return false;
  last_[command.object_id()] = command;
  return true;
}

const RememberedCommand* AccessMemory::find(std::string_view command_id) const {
  const auto last = last_.find(node_in(command_id));
  return last != last_.end() && last->second.command_id() == command_id ? &last->second : nullptr;
}

std::vector<RememberedCommand> AccessMemory::all() const {
  return std::ranges::to<std::vector>(last_ | std::views::values);
}

}  // namespace skein
