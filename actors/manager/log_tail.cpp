#include "actors/manager/log_tail.h"

#include <algorithm>
#include <string>

namespace skein {

Result<std::vector<RecordPtr>> StoredTail::next(std::chrono::milliseconds wait) {
  const LogIndex committed = signal_->wait_past(prev(next_), wait);
  if (signal_->closed()) return Refusal{Errc::unavailable, "this manager is stopping, or is leaving the swarm"};
  if (committed < next_) return std::vector<RecordPtr>{};
  ReadBounds bounds;
  bounds.records_max = std::min<std::size_t>(bounds.records_max, committed.value() - next_.value() + 1);
  Result<std::vector<RecordPtr>> records = log_->read(next_, bounds);
  if (!records && explain_) return explain_(next_, records.refusal());
  if (records && !records->empty()) next_ = LogIndex{records->back()->index() + 1};
  return records;
}

Result<std::uint64_t> verify_chain(const EventLog& log, LogIndex last, const LogWatch& watch) {
  const std::uint64_t before = std::min(prev(log.first()), last).value();
  LogMeter meter{watch};
  meter.begin("records", last.value() - before);
  for (std::uint64_t done = before; done < last.value();) {
    const auto verified = log.verify(LogIndex{done + 1}, {std::min(ReadBounds{}.records_max, last.value() - done)});
    if (!verified) return verified.refusal();
    if (*verified == 0) return Refusal{Errc::fault, "the log ends before index " + std::to_string(last.value())};
    if (!meter.add(*verified)) return Refusal{Errc::unavailable, "reading the log was stopped"};
    done += *verified;
  }
  return last.value() - before;
}

}  // namespace skein
