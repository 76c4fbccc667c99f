#include "events/store/history_piece.h"

#include <algorithm>
#include <string>

#include "events/store/chain.h"

namespace skein {
namespace {

// Where records are large, fewer of them are read until the last one fits, too.
Result<std::vector<RecordPtr>> read_upto(const EventLog& log, std::uint64_t upto, ReadBounds bounds) {
  for (std::uint64_t count = bounds.records_max;; count = count / 4 + 1) {
    const std::uint64_t from = std::max(log.first().value(), upto - std::min(upto, count) + 1);
    Result<std::vector<RecordPtr>> records =
        log.read(LogIndex{from}, {static_cast<std::size_t>(upto - from + 1), bounds.bytes_max});
    if (!records || (!records->empty() && records->back()->index() == upto)) return records;
    if (count == 1) return Refusal{Errc::fault, "record " + std::to_string(upto) + " cannot be read"};
  }
}

}  // namespace

Result<HistoryPiece> records_upto(const EventLog& log, LogIndex upto, ReadBounds bounds) {
  if (upto < log.first() || upto > log.last())
    return Refusal{Errc::not_found, "record " + std::to_string(upto.value()) + " is not in this log"};
  Result<std::vector<RecordPtr>> records = read_upto(log, upto.value(), bounds);
  if (!records) return records.refusal();
  Result<LogPosition> before = position_in(log, LogIndex{records->front()->index() - 1});
  if (!before) return before.refusal();
  return HistoryPiece{*std::move(before), *std::move(records)};
}

Result<LogPosition> position_in(const EventLog& log, LogIndex index) {
  LogPosition position = log.base();
  if (position.index == index) return position;
  if (index == LogIndex{}) return log_start();
  const auto note = [&position](const Record& record) { position = position_of(record); };
  if (Result<void> read = each_record(log, prev(index), index, note); !read) return read.refusal();
  return position;
}

Result<void> each_record(const EventLog& log, LogIndex before, LogIndex last,
                         const std::function<void(const Record&)>& visit) {
  while (before < last) {
    const auto records = log.read(next(before), {std::min(ReadBounds{}.records_max, last.value() - before.value())});
    if (!records) return records.refusal();
    if (records->empty()) return Refusal{Errc::fault, "the log ends before index " + std::to_string(last.value())};
    for (const RecordPtr& record : *records) visit(*record);
    before = LogIndex{records->back()->index()};
  }
  return {};
}

}  // namespace skein
