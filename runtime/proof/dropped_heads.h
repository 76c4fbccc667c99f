// What heads, claims and checks need when the oldest records of the log were dropped (docs/dev/design/proofs.md).
// Threads: any but an actor's; calls block.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "actors/ports/gateway.h"
#include "events/store/lmdb/record_tree.h"

namespace skein {

// Reads the folder of the setting log.archive on this machine, and the one that was written last.
RecordTree::ArchivedLeaves leaves_from_archive(std::function<std::shared_ptr<Gateway>()> gateway);

// For a head whose hashes this manager has not kept. `why`: the archive does not have them either.
Refusal head_was_dropped(std::uint64_t size, const Refusal& why);

// The gateway's refusal for a record that the log has refused with `why`. `gateway` may be null.
Refusal explain_dropped(Gateway* gateway, LogIndex record, const Refusal& why);

// Calls `check` again, a few times at most, if it has failed while records were dropped.
template <class Check>
auto repeat_if_dropped(const EventLog& log, const Check& check) {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    const LogIndex first = log.first();
    auto result = check();
    if (result || log.first() <= first || attempt == kAttempts) return result;
  }
}

}  // namespace skein
