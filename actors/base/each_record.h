// each_record(): visits a batch of folded records, and prefetches what most visitors read of the next ones.
//
// A busy leader of a large cluster has batches of thousands, which leave the processor's cache between two actors.
#pragma once
#include <algorithm>
#include <cstddef>
#include <span>

#include "actors/base/proposal_messages.h"

namespace skein {

// The first change of each, if that is of a task.
void prefetch_records(std::span<const FoldedRecordPtr> records);

template <class Visit>
void each_record(std::span<const FoldedRecordPtr> records, Visit visit) {
  constexpr std::size_t kAhead = 16;
  for (std::size_t at = 0; at < records.size(); ++at) {
    if (at % kAhead == 0) prefetch_records(records.subspan(at, std::min(kAhead, records.size() - at)));
    visit(*records[at]);
  }
}

}  // namespace skein
