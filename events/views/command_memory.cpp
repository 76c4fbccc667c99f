#include "events/views/command_memory.h"

#include <algorithm>
#include <utility>

#include "events/views/aggregates.h"

namespace skein {
namespace {

std::uint32_t hash_of_command(std::string_view id) {
  return static_cast<std::uint32_t>(std::hash<std::string_view>{}(id));
}

DigestSum digest_of_command(const RememberedCommand& command) {
  if (command.fingerprint().empty()) return DigestSum::of(DigestKind::command, command);
  RememberedCommand covered = command;
  covered.clear_fingerprint();
  return DigestSum::of(DigestKind::command, covered);
}

}  // namespace

std::optional<RememberedCommand> CommandMemory::command_of(const Record& record) {
  if (record.origin().command_id().empty()) return std::nullopt;
  RememberedCommand command;
  command.set_command_id(record.origin().command_id());
  command.set_index(record.index());
  if (record.events_size() > 0) command.set_object_id(record.events(0).id());
  if (!record.origin().command_fingerprint().empty()) command.set_fingerprint(record.origin().command_fingerprint());
  return command;
}

void CommandMemory::note(const Record& record) {
  if (auto command = command_of(record)) note(*std::move(command));
}

void CommandMemory::note(RememberedCommand command) {
  if (find(command.command_id()) == nullptr) remember(std::move(command));
}

void CommandMemory::restore(const RememberedCommand& command) { remember(command); }

void CommandMemory::restore(const Snapshot& snapshot) {
  for (int i = 0; i < snapshot.commands_size(); ++i) {
    RememberedCommand command = snapshot.commands(i);
    if (i < snapshot.command_fingerprints_size()) command.set_fingerprint(snapshot.command_fingerprints(i));
    remember(std::move(command));
  }
}

void CommandMemory::write_to(Snapshot& snapshot) const {
  const auto has_fingerprint = [](const RememberedCommand& command) { return !command.fingerprint().empty(); };
  const bool any = std::ranges::any_of(commands_, has_fingerprint);
  for (const RememberedCommand& command : commands_) {
    RememberedCommand& written = *snapshot.add_commands() = command;
    written.clear_fingerprint();
    if (any) snapshot.add_command_fingerprints(command.fingerprint());
  }
}

void CommandMemory::remember(RememberedCommand command) {
  if (commands_.size() == kRemembered) forget_oldest();
  sum_ += digest_of_command(command);
  by_id_.insert(static_cast<std::uint32_t>((oldest_ + commands_.size()) % kRemembered),
                hash_of_command(command.command_id()));
  commands_.push_back(std::move(command));
}

void CommandMemory::forget_oldest() {
  const RememberedCommand& oldest = commands_.front();
  sum_ -= digest_of_command(oldest);
  by_id_.erase(oldest_, hash_of_command(oldest.command_id()));
  oldest_ = (oldest_ + 1) % kRemembered;
  commands_.pop_front();
}

const RememberedCommand* CommandMemory::find(std::string_view command_id) const {
  const auto numbered = [this](std::uint32_t number) {
    return &commands_[(number + kRemembered - oldest_) % kRemembered];
  };
  const std::uint32_t found = by_id_.find(
      hash_of_command(command_id), [&](std::uint32_t number) { return numbered(number)->command_id() == command_id; });
  return found == NumberIndex::kNone ? nullptr : numbered(found);
}

}  // namespace skein
