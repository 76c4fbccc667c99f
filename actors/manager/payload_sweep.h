// PayloadSweep: erases the payloads that neither the state nor a later record names.
//
// No event erases them on this manager: their record was truncated by a later leader, or a snapshot has taken the place
// of the record that erased them. Design: docs/dev/design/event-log.md.
#pragma once
#include <cstddef>
#include <vector>

#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

class PayloadSweep {
 public:
  explicit PayloadSweep(const View& view);  // on the View's thread; it reads no task

  // Returns how many it has erased. It erases none if the log has a later term than the state, because a truncated
  // record may then still be committed. REQUIRES that no append runs meanwhile.
  Result<std::size_t> run(EventLog& log) const;

 private:
  LogIndex index_;
  Term term_;
  ClusterPtr cluster_;
  std::vector<Object> objects_;
  std::vector<SpecPtr> specs_;
};

}  // namespace skein
