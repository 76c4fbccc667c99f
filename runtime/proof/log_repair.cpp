#include "runtime/proof/log_repair.h"

#include <spdlog/spdlog.h>

#include "events/store/chain.h"

namespace skein {
namespace {

// Records before `first` are intact.
void drop_before(HistoryPiece& piece, LogIndex first) {
  std::size_t intact = 0;
  while (intact + 1 < piece.records.size() && piece.records[intact]->index() < first.value()) ++intact;
  if (intact == 0) return;
  piece.before = position_of(*piece.records[intact - 1]);
  piece.records.erase(piece.records.begin(), piece.records.begin() + static_cast<std::ptrdiff_t>(intact));
}

// From the last record to the first: each piece is verified by the record after it.
Result<void> repair_range(const ReplaceRecords& replace, const ChainRange& range, const CopySource& copies,
                          LogMeter& meter) {
  for (LogIndex upto = range.last; upto >= range.first;) {
    Result<HistoryPiece> piece = copies(upto);
    if (!piece) return piece.refusal();
    drop_before(*piece, range.first);
    if (Result<void> replaced = replace(*piece); !replaced) return replaced;
    if (!meter.add(piece->records.size())) return Refusal{Errc::unavailable, "the repair was stopped"};
    upto = prev(LogIndex{piece->records.front()->index()});
  }
  return {};
}

std::uint64_t size_of(const ChainRange& range) { return range.last.value() - prev(range.first).value(); }

}  // namespace

Result<std::uint64_t> replace_records(const ReplaceRecords& replace, const std::vector<ChainRange>& damaged,
                                      const CopySource& copies, const LogWatch& watch) {
  std::uint64_t repaired = 0, total = 0;
  for (const ChainRange& range : damaged) total += size_of(range);
  LogMeter meter{watch};
  meter.begin("repair", total);
  for (const ChainRange& range : damaged) {
    if (Result<void> done = repair_range(replace, range, copies, meter); !done) return done.refusal();
    repaired += size_of(range);
  }
  return repaired;
}

Result<std::uint64_t> repair_log(JournaledLog& log, const std::vector<ChainRange>& damaged, const CopySource& copies,
                                 const LogWatch& watch) {
  const auto replace = [&log](const HistoryPiece& piece) {
    Result<void> replaced = log.replace(piece);
    if (replaced)
      spdlog::warn("log: damaged records were replaced by copies from another manager first={} last={}",
                   piece.records.front()->index(), piece.records.back()->index());
    return replaced;
  };
  return replace_records(replace, damaged, copies, watch);
}

}  // namespace skein
