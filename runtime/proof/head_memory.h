// HeadMemory: the heads of the log that this manager has signed, in a file beside the log.
//
// The file contains signed notes, oldest first (events/proof/signed_note.h); when it exceeds a megabyte, the older half
// is removed, and only their sizes stay, in the file head-sizes. Each epoch (events/base/epoch.h) has its own file of
// notes, because a forced new cluster may lack records of the previous one.
// Threads: one at a time. Errors: a file that cannot be read counts as empty.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proof/checkpoint.h"

namespace skein {

class HeadMemory {
 public:
  HeadMemory(const std::string& directory, std::uint64_t epoch);

  std::uint64_t epoch() const { return epoch_; }
  const std::vector<TreeHead>& heads() const { return heads_; }  // by increasing size
  Result<void> add(const TreeHead& head, const std::string& note);
  // Sizes of some of the heads, with smaller gaps between newer ones. Claims prove that the tree extends these heads.
  std::vector<std::uint64_t> sizes_for_claims() const;

 private:
  Result<void> drop_older_half();

  const std::string directory_, path_;
  const std::uint64_t epoch_;
  std::vector<TreeHead> heads_;
};

// The sizes of the heads of all epochs, in no order. REQUIRES: no HeadMemory of `directory` adds one meanwhile.
std::vector<std::uint64_t> signed_sizes_in(const std::string& directory);

// Appends to a file that others may read, and that an operator can make append-only (chattr +a).
Result<void> append_note(const std::string& path, const std::string& note);

}  // namespace skein
