#include "actors/manager/retention/retention_steps.h"

#include <algorithm>
#include <utility>

#include "actors/manager/past/time_search.h"
#include "actors/manager/retention/archived_state.h"
#include "actors/plan/node/restore_rules.h"
#include "events/domain/log_retention.h"
#include "events/domain/settings.h"
#include "events/proto/history.pb.h"
#include "events/store/archive/archive_folder.h"
#include "events/store/dropped_tree.h"
#include "events/store/history_piece.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

using BeginningPtr = std::shared_ptr<const Snapshot>;
using StepKind = RetentionStep::Kind;

constexpr std::int64_t kGrowthPeriodNs = 86'400 * kSecondNs;

DiskUsage usage_in(const RetentionParts& parts) {
  const DiskUsage log = parts.log->usage(), segments = parts.segments ? parts.segments->usage() : DiskUsage{};
  return {log.used_bytes + segments.used_bytes, log.file_bytes + segments.file_bytes};
}

// 0: none of the stored records is so old.
Result<LogIndex> last_older_than(std::int64_t age_ns, const RetentionParts& parts, const RetentionFacts& facts) {
  return last_index_until(*parts.log, facts.set_back, facts.committed, WallTime{facts.now.ns - age_ns});
}

Result<DropPlan> plan_for(const RetentionParts& parts, const RetentionFacts& facts) {
  const log_retention::Settings limits = log_retention::settings_of(*facts.cluster);
  const Result<LogIndex> aged = limits.age_ns > 0 ? last_older_than(limits.age_ns, parts, facts) : LogIndex{};
  if (!aged) return aged.refusal();
  const std::uint64_t used = limits.bytes > 0 ? usage_in(parts).used_bytes : 0;
  const DropPlan plan = plan_drop(*facts.cluster, {facts.committed.value(), aged->value(), used}, parts.rules);
  const std::uint64_t dropped = facts.cluster->dropped().last_index();
  if (plan.last == dropped || limits.archive.empty() || !plan::is_term_of_restore(parts.log->last_term())) return plan;
  return DropPlan{dropped, plan.setting, "a drill or an unconfirmed restore, which must not write to the archive"};
}

// Archives the spans of the log one after the other, if there is an archive, and collects their roots.
class SpanArchiver {
 public:
  SpanArchiver(const RetentionParts& parts, const RetentionFacts& facts, const BeginningPtr& beginning)
      : parts_{parts},
        facts_{facts},
        place_{log_retention::settings_of(*facts.cluster).archive, facts.cluster->id(), parts.node_id},
        beginning_{beginning ? beginning->index() : 0},
        roots_{beginning ? span_roots(beginning->dropped_tree()) : Digests{}} {}

  bool archives() const { return !place_.folder.empty(); }
  Digest root() const { return root_over(roots_); }

  // From the first whole span in the log. A part of a span is there only if it was archived before, or if this manager
  // was still fetching it from one that has archived it.
  Result<void> run_upto(std::uint64_t last) {
    const std::uint64_t span = parts_.rules.span;
    const std::uint64_t first = (parts_.log->base().index.value() + span - 1) / span;
    if (first > roots_.size()) return Refusal{Errc::unavailable, "a snapshot has replaced the log"};
    RootHasher spans;
    for (std::uint64_t at = 0; at < last / span; ++at) {
      if (at >= first)
        if (Result<void> done = take(RootHasher{at * span, spans.subtrees()}); !done) return done;
      spans.add(roots_[at]);
    }
    return {};
  }

 private:
  Result<void> take(const RootHasher& before) {
    const std::uint64_t span = parts_.rules.span, at = before.size() / span;
    const auto state = [&](bool follows) { return state_before(before.size(), follows); };
    const Result<Digests> leaves =
        archives() ? archive_records(*parts_.log, place_, before, span, state) : leaves_after(before.size());
    if (!leaves) return leaves.refusal();
    if (at == roots_.size()) roots_.push_back(root_over(*leaves));
    return {};
  }

  Result<Digests> leaves_after(std::uint64_t before) const {
    Digests leaves;
    const auto add = [&leaves](const Record& record) { leaves.push_back(leaf_hash(record.digest())); };
    const Result<void> read = each_record(*parts_.log, LogIndex{before}, LogIndex{before + parts_.rules.span}, add);
    return read ? Result<Digests>{std::move(leaves)} : read.refusal();
  }

  // Before its beginning, a manager has no states.
  Result<std::string> state_before(std::uint64_t index, bool follows) const {
    const bool due = !follows || index % (parts_.rules.span * parts_.rules.spans_per_state) == 0;
    if (!due || index == 0 || index < beginning_) return std::string{};
    const Result<View> state = parts_.past->view_at(LogIndex{index});
    if (!state) return state.refusal();
    return state_for_archive(*state, *facts_.cluster, facts_.value_key_payload, *parts_.log);
  }

  const RetentionParts& parts_;
  const RetentionFacts& facts_;
  const LogArchiveLocation place_;
  const std::uint64_t beginning_;
  Digests roots_;  // of the spans, from the first one on
};

// A manager that is behind by several decisions follows them in steps of the usual size.
Result<RetentionStep> prepare_move(const RetentionParts& parts, const RetentionFacts& facts,
                                   const BeginningPtr& beginning) {
  const std::uint64_t from = beginning ? beginning->index() : 0;
  const std::uint64_t to = std::max(
      from, std::min(facts.cluster->dropped().last_index(), from + parts.rules.spans_at_once * parts.rules.span));
  if (SpanArchiver archiver{parts, facts, beginning}; archiver.archives())
    if (Result<void> archived = archiver.run_upto(to); !archived) return archived.refusal();
  RetentionStep step{StepKind::move, LogIndex{to}};
  if (parts.signed_sizes && to > from) step.head_sizes = parts.signed_sizes();
  std::ranges::sort(step.head_sizes);
  return step;
}

Result<RetentionStep> follow_decision(const RetentionParts& parts, const RetentionFacts& facts) {
  const std::uint64_t base = parts.log->base().index.value();
  const bool lacks_records = base > facts.cluster->dropped().last_index();
  if (lacks_records && base % parts.rules.span != 0) return RetentionStep{StepKind::wait};
  const Result<BeginningPtr> beginning = beginning_of(*parts.log);
  if (beginning) return prepare_move(parts, facts, *beginning);
  const bool damaged = beginning.refusal().code != Errc::unavailable;
  return RetentionStep{.kind = lacks_records ? StepKind::wait : StepKind::fetch,
                       .damage = damaged ? beginning.refusal().text : std::string{}};
}

Result<RetentionStep> prepare_proposal(const RetentionParts& parts, const RetentionFacts& facts) {
  const Cluster& cluster = *facts.cluster;
  const Result<DropPlan> plan = plan_for(parts, facts);
  if (!plan) return plan.refusal();
  if (plan->last == cluster.dropped().last_index()) return RetentionStep{};
  const Result<BeginningPtr> beginning = beginning_of(*parts.log);
  if (!beginning) return RetentionStep{.kind = StepKind::fetch, .damage = beginning.refusal().text};
  SpanArchiver archiver{parts, facts, *beginning};
  if (Result<void> archived = archiver.run_upto(plan->last); !archived) return archived.refusal();
  const Result<LogPosition> last = position_in(*parts.log, LogIndex{plan->last});
  if (!last) return last.refusal();
  RetentionStep step{StepKind::propose};
  step.proposal.set_first_index(cluster.dropped().last_index() + 1);
  step.proposal.set_last_index(plan->last);
  step.proposal.set_last_at_ns(last->at_ns);
  step.proposal.set_last_digest(last->digest);
  step.proposal.set_tree_root(std::string{view(archiver.root())});
  step.proposal.set_archive(log_retention::settings_of(cluster).archive);
  step.proposal.set_setting(std::string{plan->setting});
  return step;
}

// Folds `state` up to step.to, and stores it with the hashes of the records.
Result<void> store_next_beginning(const RetentionParts& parts, const RetentionStep& step, const DroppedRecords& decided,
                                  View& state, DroppedTree tree) {
  while (state.index() < step.to) {
    Digests leaves;
    const auto fold = [&](const Record& record) {
      state.apply(record);
      leaves.push_back(leaf_hash(record.digest()));
    };
    const LogIndex end{state.index().value() + tree.span()};
    if (Result<void> read = each_record(*parts.log, state.index(), end, fold); !read) return read;
    add_span(tree, leaves, step.head_sizes);
  }
  Snapshot hashes;
  hashes.set_index(step.to.value());
  hashes.set_record_digest(state.record_digest());
  *hashes.mutable_dropped_tree() = std::move(tree);
  if (step.to.value() == decided.last_index() && !is_beginning_after(hashes, decided))
    return Refusal{Errc::fault, "the records up to " + std::to_string(step.to.value()) +
                                    " are not those that the leader has dropped; run \"skein log verify\""};
  // Protobuf reads two messages one after the other as one.
  return store_beginning(*parts.log, step.to, state.frozen().to_bytes() + hashes.SerializeAsString());
}

bool lacks_segment_beginning(const RetentionParts& parts, LogIndex last) {
  if (!parts.segments || last != segment_end(last)) return false;
  const Result<bool> has = parts.segments->begins_after(last);
  return !has || !*has;
}

// If less than a day is left of an older log, the rate is that of what is left.
void put_growth(const RetentionParts& parts, const RetentionFacts& facts, LogStatus& status) {
  const LogPosition base = parts.log->base();
  const Result<LogIndex> aged = last_older_than(kGrowthPeriodNs, parts, facts);
  if (!aged || status.records() == 0) return;
  auto records = static_cast<double>(facts.committed.value() - std::max(*aged, base.index).value());
  if (facts.cluster && facts.now.ns - facts.cluster->created_at_ns() < kGrowthPeriodNs)
    records = static_cast<double>(facts.committed.value());
  else if (const std::int64_t kept_ns = facts.now.ns - base.at_ns; *aged < base.index && kept_ns > 0)
    records *= static_cast<double>(kGrowthPeriodNs) / static_cast<double>(std::max(kept_ns, kSecondNs));
  const double bytes_each = static_cast<double>(status.used_bytes()) / static_cast<double>(status.records());
  status.set_records_per_day(static_cast<std::uint64_t>(records));
  status.set_bytes_per_day(static_cast<std::uint64_t>(records * bytes_each));
}

}  // namespace

// After a start, the View may be older than the log's beginning for a moment.
bool is_at_decided_beginning(const RetentionParts& parts, const RetentionFacts& facts) {
  const LogIndex base = parts.log->base().index, decided{facts.cluster->dropped().last_index()};
  return decided == LogIndex{} || (base == facts.moved_to && base >= decided);
}

Result<RetentionStep> prepare_retention(const RetentionParts& parts, const RetentionFacts& facts) {
  if (!is_at_decided_beginning(parts, facts)) return follow_decision(parts, facts);
  if (!facts.decides) return RetentionStep{};
  if (parts.log->base().index.value() != facts.cluster->dropped().last_index()) return RetentionStep{StepKind::wait};
  return prepare_proposal(parts, facts);
}

Result<void> move_beginning(const RetentionParts& parts, const RetentionStep& step, const DroppedRecords& decided) {
  Result<BeginningPtr> beginning = beginning_of(*parts.log);
  if (!beginning) return beginning.refusal();
  const LogIndex from{*beginning ? (*beginning)->index() : 0};
  if (from > step.to) return {};  // a later one was fetched; the next step archives the records before it
  DroppedTree tree = *beginning ? (*beginning)->dropped_tree() : DroppedTree{};
  if (!*beginning) tree.set_span(parts.rules.span);
  const bool begins_segments = lacks_segment_beginning(parts, step.to);
  View state = *beginning && (from < step.to || begins_segments) ? View::from_snapshot(**beginning) : View{};
  beginning->reset();
  if (from < step.to)
    if (Result<void> stored = store_next_beginning(parts, step, decided, state, std::move(tree)); !stored)
      return stored;
  if (Result<void> dropped = parts.log->drop_before(next(step.to)); !dropped) return dropped;
  if (!begins_segments) return {};
  const Result<void> begun = parts.segments->begin_after(step.to, state.whole_state());
  // Stored states have no reserve, and must not hold up a retention on a full disk. The next step tries again.
  return !begun && begun.refusal().code == Errc::exhausted ? Result<void>{} : begun;
}

LogStatus log_status_of(const RetentionParts& parts, const RetentionFacts& facts) {
  LogStatus status;
  const LogIndex stored = parts.log->first(), first{facts.cluster ? facts.cluster->dropped().last_index() + 1 : 1};
  const DiskUsage usage = usage_in(parts);
  status.set_first_index(first.value());
  status.set_stored_first_index(stored.value());
  status.set_records(std::max(next(facts.committed), stored).value() - stored.value());
  status.set_used_bytes(usage.used_bytes);
  status.set_file_bytes(usage.file_bytes);
  if (const Result<LogPosition> oldest = position_in(*parts.log, first)) status.set_first_at_ns(oldest->at_ns);
  put_growth(parts, facts, status);
  if (!facts.cluster) return status;
  const auto typed = [&facts](std::string_view name) {
    const ClusterSpec& spec = facts.cluster->spec();
    return std::string{settings::is_on(spec, name) ? settings::value_of(spec, name) : ""};
  };
  status.set_keep_age(typed(settings::kLogKeepAge));
  status.set_keep_size(typed(settings::kLogKeepSize));
  status.set_archive(typed(settings::kLogArchive));
  if (const Result<DropPlan> plan = plan_for(parts, facts)) status.set_held_by(plan->held_by);
  return status;
}

}  // namespace skein
