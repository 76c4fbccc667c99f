// CommandMemory: the first outcome of each of the last kRemembered commands, so that repeating a command returns what
// it did the first time. First in, first out by log index, therefore the same on every manager.
//
// A command that was refused or changed nothing left no record and is not here.
// Fingerprints are not part of the digest, and have a list of their own in snapshots.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"
#include "events/views/digest_sum.h"
#include "events/views/number_index.h"

namespace skein {

class CommandMemory {
 public:
  static constexpr std::size_t kRemembered = 65'536;

  static std::optional<RememberedCommand> command_of(const Record& record);  // nullopt: it has no command id

  // A record without a command id, or of a command already known, leaves nothing.
  void note(const Record& record);
  void note(RememberedCommand command);
  void restore(const RememberedCommand& command);
  void restore(const Snapshot& snapshot);
  void write_to(Snapshot& snapshot) const;

  const RememberedCommand* find(std::string_view command_id) const;       // nullptr: new, or too long ago
  const std::deque<RememberedCommand>& all() const { return commands_; }  // by index
  const DigestSum& sum() const { return sum_; }

 private:
  void remember(RememberedCommand command);
  void forget_oldest();

  std::deque<RememberedCommand> commands_;
  NumberIndex by_id_;         // commands are numbered in their order, modulo kRemembered
  std::uint32_t oldest_ = 0;  // the number of the first one
  DigestSum sum_;
};

}  // namespace skein
