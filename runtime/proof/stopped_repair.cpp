#include "runtime/proof/stopped_repair.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/raft/membership.h"
#include "events/store/chain.h"
#include "events/store/erasure_work.h"
#include "events/store/journal.h"
#include "events/store/journal_codec.h"
#include "events/store/journaled_log.h"
#include "events/store/position_file.h"
#include "runtime/identity/key_lock.h"
#include "runtime/proof/log_repair.h"
#include "runtime/wire/heads/head_client.h"

namespace skein {
namespace {

constexpr const char* kWithoutCopies =
    "; if no copy has it, restore a backup, or remove this manager from the swarm and join it again";

// The copy may be damaged in other places.
Result<CopySource> copies_in(const StoppedLog& from) {
  LmdbLog::Options options = from.options();
  Result<std::unique_ptr<const JournaledLog>> whole = JournaledLog::open_stopped(options);
  options.for_repair = true;
  Result<std::unique_ptr<LmdbLog>> store = whole ? std::unique_ptr<LmdbLog>{} : LmdbLog::open_to_read(options);
  if (!store) return store.refusal();
  std::shared_ptr<const EventLog> log = std::move(*store);
  if (whole) log = std::move(*whole);
  return CopySource{[log, folder = from.folder()](LogIndex upto) -> Result<HistoryPiece> {
    Result<HistoryPiece> piece = records_upto(*log, upto, {kBlockRecords});
    if (!piece) piece = records_upto(*log, upto, {1});
    if (piece) return piece;
    return Refusal{Errc::unavailable, folder + " has no intact copy of record " + std::to_string(upto.value()) +
                                          "; try another one with --from" + kWithoutCopies};
  }};
}

Result<CopySource> copies_of_managers(const StoppedLog& log, const HardState& state) {
  const auto lock = KeyLock::open(log.folder(), log.unlock_key());
  if (!lock) return lock.refusal();
  const auto identity = NodeIdentity::open(log.folder() + "/certificates", (*lock)->pass_phrase());
  if (!identity) return identity.refusal();
  std::vector<RaftPeer> peers;
  if (!state.membership.empty()) peers = raft::MembershipHistory::parse(state.membership).now().peers();
  return CopySource{[peers, own = (*identity)->credentials()](LogIndex upto) -> Result<HistoryPiece> {
    std::string reasons;
    for (const RaftPeer& peer : peers) {
      if (peer.id() == own->self.node_id) continue;
      Result<HistoryPiece> piece = ask_copies(peer.addr(), peer.id(), *own, upto);
      if (piece) return piece;
      reasons += "; " + peer.id() + ": " + piece.refusal().text;
    }
    return Refusal{Errc::unavailable, "no other manager has a copy of the damaged record " +
                                          std::to_string(upto.value()) + reasons +
                                          ". Add --from with an unpacked backup or a copy of another manager's data "
                                          "root" +
                                          kWithoutCopies};
  }};
}

// Whether the position file names this record, or the journal's records are chained to it.
bool was_last_record(const LmdbLog& log, const LmdbLog::Options& options, const LogPosition& last) {
  if (const auto known = PositionFile::read(options.position_file); known && known->last == last) return true;
  if (!log.journal().in_use) return false;
  const auto entries = Journal::read(options.directory + "/journal", log.sealer(), log.journal().taken_up);
  for (const std::string& entry : entries ? *entries : std::vector<std::string>{}) {
    const std::optional<AppendGroup> group = decode_group(last, entry);
    if (!group || !group->records.empty()) return group.has_value();
  }
  return false;
}

Result<void> find_last_record(LmdbLog& log, const LmdbLog::Options& options, const CopySource& copies) {
  if (!log.last_digest().empty()) return {};
  const Result<HistoryPiece> piece = copies(log.last());
  if (!piece) return piece.refusal();
  const LogPosition last = position_of(*piece->records.back());
  if (last.index != log.last() || !was_last_record(log, options, last))
    return Refusal{Errc::invalid, "the copy of the last record, " + std::to_string(log.last().value()) +
                                      ", fits neither " + options.position_file + " nor the journal" + kWithoutCopies};
  log.set_last(last);
  return {};
}

Result<std::uint64_t> remove_damaged_snapshots(EventLog& log) {
  const Result<std::vector<LogIndex>> all = log.snapshots();
  if (!all) return all.refusal();
  bool can_be_folded = log.base().index == LogIndex{};
  std::uint64_t removed = 0;
  for (const LogIndex index : *all) {
    const bool is_intact = bool{log.snapshot_before(index)}, is_outdated = index < log.base().index;
    can_be_folded |= is_intact && !is_outdated;
    if (is_intact) continue;
    if (!can_be_folded && !is_outdated)
      return Refusal{
          Errc::fault,
          "the damaged snapshot at " + std::to_string(index.value()) +
              " stands for records that this log does not have; start skeind, which gets it from another manager. "
              "If it cannot, restore a backup, or remove this manager from the swarm and join it again"};
    if (Result<void> dropped = log.drop_snapshot(index); !dropped) return dropped.refusal();
    ++removed;
  }
  return removed;
}

// Only of the committed records in the database; the daemon repeats it for all of them when it starts.
Result<void> erase_again(EventLog& log) {
  const auto snapshot = log.snapshot_before(log.last());
  if (!snapshot) return snapshot.refusal();
  std::vector<LogIndex> erasures;
  LogIndex at = log.base().index;
  if (*snapshot) at = std::max(at, LogIndex{(*snapshot)->index()});
  if (*snapshot)
    for (const std::uint64_t index : (*snapshot)->erasures().records())
      if (index >= log.first().value()) erasures.emplace_back(index);
  for (const LogIndex end = std::min(log.last(), log.hard_state().commit); at < end;) {
    const auto records = log.read(next(at), {std::min<std::size_t>(1024, end.value() - at.value())});
    if (!records) return records.refusal();
    for (const RecordPtr& record : *records)
      if (std::ranges::any_of(record->events(), &Event::has_values_erased)) erasures.emplace_back(record->index());
    at = records->empty() ? end : LogIndex{records->back()->index()};
  }
  if (erasures.empty()) return {};
  ErasureWork work{log, nullptr};
  for (work.begin(std::move(erasures)); !work.done();)
    if (Result<void> done = work.step(); !done) return done;
  return {};
}

Result<StoppedRepair> replace_damaged(const StoppedLog& stopped, const StoppedLog* from,
                                      const std::vector<ChainRange>& damaged, const LogWatch& watch) {
  LmdbLog::Options options = stopped.options();
  options.for_repair = true;
  const Result<std::unique_ptr<LmdbLog>> opened = LmdbLog::open(options);
  if (!opened) return opened.refusal();
  LmdbLog& log = **opened;
  StoppedRepair repaired;
  if (!damaged.empty()) {
    const Result<CopySource> copies =
        from != nullptr ? copies_in(*from) : copies_of_managers(stopped, log.hard_state());
    if (!copies) return copies.refusal();
    if (Result<void> found = find_last_record(log, options, *copies); !found) return found.refusal();
    const auto replace = [&log](const HistoryPiece& piece) { return log.replace(piece); };
    const Result<std::uint64_t> records = replace_records(replace, damaged, *copies, watch);
    if (!records) return records.refusal();
    repaired.records = *records;
  }
  const Result<std::uint64_t> snapshots = remove_damaged_snapshots(log);
  if (!snapshots) return snapshots.refusal();
  repaired.snapshots = *snapshots;
  if (Result<void> erased = damaged.empty() ? Result<void>{} : erase_again(log); !erased) return erased.refusal();
  return repaired;
}

}  // namespace

Result<StoppedRepair> repair_stopped_log(StoppedLog& log, const StoppedLog* from, const LogWatch& watch) {
  const Result<std::vector<ChainRange>> damaged = find_damage(log.check_of_all(), log.key(), watch);
  if (!damaged) return damaged.refusal();
  log.unlock_files();
  Result<StoppedRepair> repaired = replace_damaged(log, from, *damaged, watch);
  if (Result<void> locked = log.lock_files(); !locked) return locked.refusal();
  return repaired;
}

}  // namespace skein
