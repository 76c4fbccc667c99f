#include "events/store/erasure_cover.h"

#include <algorithm>

namespace skein {

Result<void> ErasureCover::check(const std::string& what, LogIndex by,
                                 const std::function<bool(const Event&)>& names_it) {
  const std::string erasure = "record " + std::to_string(by.value());
  RecordPtr& record = read_[by];
  if (!record) {
    const Result<std::vector<RecordPtr>> read = log_.read(by, {1, 1});
    if (!read && read.refusal().code != Errc::not_found) return read.refusal();
    if (read && read->empty())
      return Refusal{Errc::unavailable, what + " lacks values that " + erasure +
                                            " is said to erase, but this log ends before it. If this manager is "
                                            "behind the others, check again when it has caught up; if not, the log "
                                            "was changed"};
    if (read) record = read->front();
  }
  if (record && std::ranges::any_of(record->events(), names_it)) return {};
  return Refusal{Errc::fault, what + " lacks its values, but " + erasure +
                                  " is no erasure that names it: the log was changed by somebody with the data key"};
}

Result<void> ErasureCover::check_record(LogIndex record, LogIndex by) {
  return check("record " + std::to_string(record.value()), by, [record](const Event& event) {
    return std::ranges::binary_search(event.values_erased().records(), record.value());
  });
}

Result<void> ErasureCover::check_spec(LogIndex state, const std::string& service_id, std::uint64_t version,
                                      LogIndex by) {
  const std::string what = "a spec of service " + service_id + " in the state at " + std::to_string(state.value());
  return check(what, by, [&](const Event& event) {
    return event.id() == service_id && std::ranges::binary_search(event.values_erased().versions(), version);
  });
}

}  // namespace skein
