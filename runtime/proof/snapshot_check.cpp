#include "runtime/proof/snapshot_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "events/domain/stamp.h"
#include "events/store/erasure_cover.h"
#include "events/views/digest_ledger.h"
#include "events/views/state_summary.h"

namespace skein {
namespace {

bool is_same_state(const View& a, const View& b) {
  if (!a.lacks_values() && !b.lacks_values()) return a.state_digest() == b.state_digest();
  const auto same_command = [](const RememberedCommand& x, const RememberedCommand& y) { return same(x, y); };
  return StateSummary::of(a).agrees_with(StateSummary::of(b)) &&
         std::ranges::equal(a.remembered_commands(), b.remembered_commands(), same_command);
}

class SnapshotCheck {
 public:
  SnapshotCheck(const EventLog& log, LogMeter& meter, const ReadsPart& reads)
      : log_{log}, meter_{meter}, reads_{reads}, base_{log.base()}, folds_{base_.index == LogIndex{}} {}

  Result<CheckedSnapshots> run(LogIndex last) {
    const auto snapshots = log_.snapshots();
    if (!snapshots) return snapshots.refusal();
    meter_.begin("snapshots", last.value());
    for (const LogIndex index : *snapshots) {
      if (index > last) break;
      if (index < base_.index) continue;  // a manager that was away has such snapshots for a while
      if (Result<void> equal = compare(index); !equal) return equal.refusal();
    }
    if (Result<void> folded = fold_to(last); !folded) return folded.refusal();
    return CheckedSnapshots{checked_, std::move(view_)};
  }

 private:
  Result<void> compare(LogIndex index) {
    if (Result<void> folded = fold_to(index); !folded) return folded;
    reads_("snapshot", index);
    const auto snapshot = log_.snapshot_before(index);
    if (!snapshot) return snapshot.refusal();
    if (!*snapshot || (*snapshot)->index() != index.value()) return {};  // removed in the meantime
    ++checked_;
    View stored = View::from_snapshot(**snapshot);
    if (folds_ ? !is_same_state(stored, view_) : index == base_.index && stored.record_digest() != base_.digest)
      return Refusal{Errc::fault, "the snapshot at " + std::to_string(index.value()) +
                                      " is not the state that the records before it give: it was changed"};
    if (Result<void> named = check_erased(stored); !named) return named;
    if (!folds_) meter_.add(index.value());
    if (!folds_) view_ = std::move(stored);  // older records are missing, so folding begins here
    folds_ = true;
    return {};
  }

  Result<void> check_erased(const View& stored) const {
    if (!stored.lacks_values()) return {};
    ErasureCover cover{log_};
    const StateSummary summary = StateSummary::of(stored);
    for (const ErasedEarly& spec : summary.erased_early())
      if (auto named = cover.check_spec(stored.index(), spec.service_id, spec.version, LogIndex{spec.by}); !named)
        return named;
    return {};
  }

  Result<void> fold_to(LogIndex index) {
    while (folds_ && view_.index() < index) {
      const LogIndex from = next(view_.index());
      reads_("record", from);
      const auto records = log_.read(from, {std::min<std::size_t>(1024, index.value() - view_.index().value())});
      if (!records) return records.refusal();
      if (records->empty()) return Refusal{Errc::fault, "the log ends before index " + std::to_string(index.value())};
      for (const RecordPtr& record : *records) {
        view_.advance(*record);
        if (const auto noted = ledger_.note(view_, *record); !noted) return noted.refusal();
      }
      meter_.add(records->size());
    }
    return {};
  }

  const EventLog& log_;
  LogMeter& meter_;
  const ReadsPart& reads_;
  const LogPosition base_;
  bool folds_;
  View view_;
  DigestLedger ledger_;
  std::uint64_t checked_ = 0;
};

}  // namespace

Result<CheckedSnapshots> check_snapshots(const EventLog& log, LogIndex last, LogMeter& meter, const ReadsPart& reads) {
  return SnapshotCheck{log, meter, reads}.run(last);
}

}  // namespace skein
