// ErasureCover: checks that what is stored without its values is named by the erasure to which it refers.
//
// The chain is intact with and without the values of a record, and does not cover the reference. So this check is what
// finds values that somebody with the data key has removed without a logged erasure.
// Threads: one. Errors: fault (it is not named); unavailable (the log does not reach the erasure).
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "events/store/event_log.h"

namespace skein {

class ErasureCover {
 public:
  explicit ErasureCover(const EventLog& log) : log_{log} {}  // `log` must outlive this

  Result<void> check_record(LogIndex record, LogIndex by);
  // Of a spec in the snapshot or stored state at `state`.
  Result<void> check_spec(LogIndex state, const std::string& service_id, std::uint64_t version, LogIndex by);

 private:
  Result<void> check(const std::string& what, LogIndex by, const std::function<bool(const Event&)>& names_it);

  const EventLog& log_;
  std::map<LogIndex, RecordPtr> read_;
};

}  // namespace skein
