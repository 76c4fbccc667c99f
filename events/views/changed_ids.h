// ChangedIds: the aggregates that some records have changed, collected while the records are folded. View::changes_of
// serialises their states. Threads: one.
#pragma once
#include <array>
#include <cstddef>
#include <string>

#include "events/base/id_map.h"
#include "events/views/view.h"

namespace skein {

class ChangedIds {
 public:
  using Ids = IdSet;

  void note(Aggregate kind, const std::string& id) {
    if (row_of(kind).is_singleton()) kind = row_of(kind).host;
    if (kind != Aggregate::log && ids_[static_cast<std::size_t>(kind)].insert(id).second) ++count_;
  }
  void clear() { *this = {}; }
  const Ids& of(Aggregate kind) const { return ids_[static_cast<std::size_t>(kind)]; }
  std::size_t count() const { return count_; }

 private:
  std::array<Ids, kAggregateCount> ids_;
  std::size_t count_ = 0;
};

}  // namespace skein
