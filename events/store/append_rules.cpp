#include "events/store/append_rules.h"

#include "events/base/check.h"
#include "events/store/chain.h"
#include "events/store/event_kinds.h"
#include "events/store/log_time.h"

namespace skein {

Result<void> check_group(const AppendGroup& group) {
  CHECK(!(group.restart_after && group.truncate_from), "a log cannot be restarted and truncated at once");
  for (const RecordPtr& record : group.records) {
    CHECK(record != nullptr);
    if (auto known = check_kinds(*record); !known) return known;
  }
  for (const Payload& payload : group.payloads) {
    if (payload.digest() != payload_digest(payload.salt(), payload.data()))
      return Refusal{Errc::invalid, "payload does not match its digest"};
  }
  return {};
}

Result<void> check_fill(const LogPosition& base, const LogPosition& before, const std::vector<RecordPtr>& records) {
  const Refusal bad{Errc::invalid, "these records do not end where the event log begins"};
  if (records.empty() || (before.index == LogIndex{} && before != log_start())) return bad;
  LogPosition last = before;
  for (const RecordPtr& record : records) {
    if (auto known = check_kinds(*record); !known) return known;
    const bool follows = record->index() == next(last.index).value() && record->term() >= last.term.value() &&
                         follows_in_time(last.at_ns, *record) && record->digest() == chain_digest(last.digest, *record);
    if (!follows) return bad;
    last = position_of(*record);
  }
  if (last != base) return bad;
  return {};
}

void check_follows(const LogPosition& last, const Record& record, std::string_view canonical) {
  CHECK(record.index() == last.index.value() + 1, "gap in the log");
  CHECK(record.term() >= last.term.value(), "term falls along the log");
  CHECK(follows_in_time(last.at_ns, record), "time falls along the log");
  CHECK(record.digest() == view(record_digest(last.digest, canonical)), "record breaks the hash chain");
}

}  // namespace skein
