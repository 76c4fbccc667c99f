#include "actors/manager/retention/archive_replay.h"

#include <optional>
#include <string>

#include "actors/manager/retention/archived_state.h"
#include "events/store/event_kinds.h"
#include "events/views/digest_ledger.h"

namespace skein {
namespace {

class ArchiveFold {
 public:
  Result<void> take(const ArchivedLog::File& file, const LogArchiveContent& content) {
    if (state_ && state_->index() != file.header.before.index) state_.reset();
    if (file.header.before.index == LogIndex{}) state_.emplace();
    if (!content.state.empty())
      if (Result<void> taken = take_state(file, content); !taken) return taken;
    if (!state_) {
      report_.skipped += content.records.size();
      return {};
    }
    for (const RecordPtr& record : content.records)
      if (Result<void> folded = fold(*record); !folded) return folded;
    return {};
  }
  const ArchiveReplay& report() const { return report_; }

 private:
  Result<void> take_state(const ArchivedLog::File& file, const LogArchiveContent& content) {
    const Result<std::shared_ptr<const Snapshot>> stored = state_in(file, content);
    if (!stored) return stored.refusal();
    if (!state_) {
      state_ = View::from_snapshot(**stored);
      is_exact_ = false;
      return {};
    }
    if (digest_without_values(**stored) != digest_without_values(state_->to_snapshot()))
      return Refusal{Errc::fault, "the state in " + file.path + " is not the one that the records before it give"};
    ++report_.states;
    return {};
  }

  Result<void> fold(const Record& record) {
    if (Result<void> known = check_kinds(record); !known) return known;
    is_exact_ = is_exact_ && !record.has_hidden();
    state_->apply(record);
    ++report_.records;
    report_.events += static_cast<std::uint64_t>(record.events_size());
    for (const Event& event : record.events())
      if (event.has_state_digest_recorded()) ++(is_exact_ ? report_.digests : report_.digests_not_compared);
    if (!is_exact_ || ledger_.note(*state_, record)) return {};
    return Refusal{Errc::fault, "the state differs from the digest that the leader has logged in record " +
                                    std::to_string(record.index())};
  }

  std::optional<View> state_;
  bool is_exact_ = true;  // the state is the one that the managers had
  DigestLedger ledger_;
  ArchiveReplay report_;
};

}  // namespace

Result<ArchiveReplay> replay_archive(const ArchivedLog& archive, const LogWatch& watch) {
  LogMeter meter{watch};
  meter.begin("files", archive.files().size());
  ArchiveFold fold;
  for (const ArchivedLog::File& file : archive.files()) {
    const Result<LogArchiveContent> content = archive.load(file);
    if (!content) return content.refusal();
    if (Result<void> taken = fold.take(file, *content); !taken) return taken.refusal();
    if (!meter.add(1)) return Refusal{Errc::unavailable, "reading the archive was stopped"};
  }
  if (fold.report().records == 0)
    return Refusal{Errc::not_found, "no file of the archive has a state from which its records can be replayed"};
  return fold.report();
}

}  // namespace skein
