#include "runtime/history/why.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "events/domain/spec/route_labels.h"
#include "events/views/event_targets.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/history/last_seen.h"
#include "runtime/history/why_story.h"
#include "runtime/query/cluster_status.h"

namespace skein {
namespace {

constexpr int kOtherEventsShown = 3;      // of a record none of whose events are about the object
constexpr std::uint64_t kNearby = 2'048;  // records read around a moment at which an object changed

using FindSubject = std::function<Result<WhySubject>(const View&)>;

// `index` is set to that of the state, if it can be read.
Result<WhySubject> find_subject(Gateway& gateway, std::optional<Moment> at, const FindSubject& find, LogIndex& index) {
  Result<WhySubject> found = Refusal{Errc::fault, "cannot read the state"};
  const auto reader = [&](const View& view) {
    index = view.index();
    found = find(view);
  };
  if (!at)
    gateway.read(reader);
  else if (auto read = gateway.read_at(*at, reader); !read)
    return read.refusal();
  return found;
}

bool may_be_removed(const Result<WhySubject>& subject, LogIndex index) {
  return !subject && subject.refusal().code == Errc::not_found && index != LogIndex{};
}

// Whether `typed` matched only as a short id prefix. Tasks have no names, and nodes can share a host name.
bool is_short_id(control::Kind kind, const std::string& typed, const Result<WhySubject>& subject) {
  if (kind == control::TASKS || typed.size() >= kPrintedIdSize) return false;
  return subject ? subject->name != typed : subject.refusal().code == Errc::invalid && kind != control::NODES;
}

// The removed object in its last state; nullopt if none was removed up to `index`.
Result<std::optional<WhySubject>> removed_subject(Gateway& gateway, control::Kind kind, const std::string& typed,
                                                  LogIndex index, const std::function<bool()>& gone) {
  const Result<LogIndex> removal = removal_of(gateway, kind, typed, index, gone);
  if (!removal) return removal.refusal();
  if (removal->value() == 0) return std::optional<WhySubject>{};
  LogIndex before;
  Result<WhySubject> subject = find_subject(
      gateway, Moment{prev(*removal)}, [&](const View& view) { return subject_in(view, kind, typed); }, before);
  if (!subject) return subject.refusal();
  subject->index = index.value();
  subject->last = removal->value();
  subject->removals = {removal->value()};
  return std::optional{*std::move(subject)};
}

WhyLife life_of_task(LogFacts& facts, const WhySubject& subject, std::uint64_t created) {
  const std::uint64_t last = subject.last;
  if (last - created <= 3 * kNearby) return {facts.records_about(subject.id, created, last)};
  WhyLife life{{}, false};
  const std::int64_t started_ns = std::max(subject.task.task->running_since_ns(), subject.created_at_ns);
  const std::uint64_t start = std::min(facts.first_since(started_ns), last);
  std::uint64_t unread = created;
  for (const std::uint64_t from : {created, start - std::min(start, kNearby / 2), last - kNearby}) {
    const std::uint64_t end = std::min(last, from + kNearby);
    for (RecordPtr& record : facts.records_about(subject.id, std::max(unread, from), end))
      life.records.push_back(std::move(record));
    unread = std::max(unread, end + 1);
  }
  return life;
}

WhyLife life_of(LogFacts& facts, const WhySubject& subject) {
  if (subject.id.empty()) return {};
  const std::uint64_t created = std::min(facts.first_since(subject.created_at_ns), subject.last);
  if (subject.kind == Aggregate::task) return life_of_task(facts, subject, created);
  const auto creates = [&](const RecordPtr& record) {
    const Event* event = record ? first_event_of(*record, subject.id) : nullptr;
    return event != nullptr && creates_object(*event);
  };
  // Usually `created` is the creation, so one record is enough instead of a batch.
  if (const RecordPtr record = facts.record(created); creates(record)) return {{record}};
  for (const RecordPtr& record : facts.records_about(subject.id, created, std::min(subject.last, created + kNearby)))
    if (creates(record)) return {{record}};
  return {};
}

class WhyChain {
 public:
  WhyChain(LogFacts& facts, const WhySubject& subject) : facts_{facts}, subject_{subject} {}

  void add(std::uint64_t index) { add(facts_.record(index)); }
  void add(RecordPtr record) {
    while (record && records_.emplace(record->index(), record).second) {
      // The cause_index of a revert is the moment that it returns to, not a record that led to it.
      const Origin& origin = record->origin();
      const std::uint64_t cause = origin.revert_index() != 0 ? origin.revert_index() : origin.cause_index();
      const bool begins_revert = !record->events().empty() && record->events(0).has_revert_begun();
      if (begins_revert || cause == 0 || cause >= record->index() || records_.contains(cause)) return;
      if (records_.size() >= kStepsMax) {
        cut_short_ = true;
        return;
      }
      record = facts_.record(cause);
    }
  }

  Reasons reasons() const {
    const std::size_t too_many = records_.size() - std::min(records_.size(), kStepsMax);
    Reasons out{subject_.id, subject_.name, {}, cut_short_ || too_many > 0 || facts_.met_dropped_records()};
    for (auto at = std::next(records_.begin(), static_cast<std::ptrdiff_t>(too_many)); at != records_.end(); ++at)
      out.steps.push_back(step_of(*at->second));
    return out;
  }

 private:
  control::WhyStep step_of(const Record& record) const {
    control::WhyStep step;
    Record& out = *step.mutable_record();
    out.set_index(record.index());
    out.set_term(record.term());
    out.set_at_ns(record.at_ns());
    *out.mutable_origin() = record.origin();
    for (const Event& event : record.events())
      if (subject_.related.contains(event.id())) *out.add_events() = event;
    const bool none = out.events().empty();
    for (int i = 0; none && i < std::min(record.events_size(), kOtherEventsShown); ++i)
      *out.add_events() = record.events(i);
    step.set_events_left_out(static_cast<std::uint32_t>(record.events_size() - out.events_size()));
    return step;
  }

  LogFacts& facts_;
  const WhySubject& subject_;
  std::map<std::uint64_t, RecordPtr> records_;
  bool cut_short_ = false;
};

// What only the leader observes: failing or slow requests, and the trouble of a volume.
void add_problem_notes(Gateway& gateway, const WhySubject& subject, std::optional<Moment> at, Narrator& narrator) {
  std::set<std::string> ids;
  if (subject.volume) ids.insert(subject.id);
  for (const ServiceStanding& standing : subject.services)
    if (route::has_routes(standing.service->spec())) ids.insert(standing.service->id());
  if (ids.empty() || !subject.removals.empty()) return;
  Result<ClusterStatus> status = read_status_at(gateway, at);
  if (!status) return;
  for (Problem& problem : status->problems) {
    if (problem.kind() == "service" || !ids.contains(problem.object_id())) continue;
    hide_like_records(gateway, problem);
    narrator.add_note(fmt::format("Problem of {} since {}: {}{}.", problem.name(), time_words(problem.since_ns()),
                                  problem.what(), problem.why().empty() ? "" : "; " + problem.why()));
  }
}

Result<Reasons> explain_subject(Gateway& gateway, const WhySubject& subject, std::optional<Moment> at,
                                const std::function<bool()>& gone) {
  LogFacts facts{gateway, subject.index, gone};
  const WhyLife life = life_of(facts, subject);
  Narrator narrator{facts};
  narrator.set_subject(subject.id);
  std::string sentence = (subject.kind == Aggregate::task ? task_story : object_story)(narrator, subject, life);
  add_problem_notes(gateway, subject, at, narrator);
  // The chain may reach dropped records that the sentence does not need.
  control::Explanation explanation = narrator.finish(std::move(sentence));
  WhyChain chain{facts, subject};
  for (const std::uint64_t index : narrator.causes()) chain.add(index);
  for (const RecordPtr& record : life.records) chain.add(record);
  for (const std::vector<std::uint64_t>* indexes : {&subject.known, &subject.removals})
    for (const std::uint64_t index : *indexes | std::views::take(kStepsMax + 1)) chain.add(index);
  if (const std::optional<Refusal>& failure = facts.failure()) return *failure;
  Reasons reasons = chain.reasons();
  reasons.explanation = std::move(explanation);
  return reasons;
}

}  // namespace

Result<Reasons> why(Gateway& gateway, control::Kind kind, const std::string& typed, std::optional<Moment> at,
                    const std::function<bool()>& gone) {
  LogIndex index;
  Result<WhySubject> subject = find_subject(
      gateway, at, [&](const View& view) { return subject_in(view, kind, typed); }, index);
  const bool is_missing = may_be_removed(subject, index);
  if (is_missing || (index != LogIndex{} && is_short_id(kind, typed, subject))) {
    auto removed = removed_subject(gateway, kind, typed, index, gone);
    if (!removed) return removed.refusal();
    if (std::optional<WhySubject>& found = *removed; found && (is_missing || found->name == typed))
      subject = *std::move(found);
  }
  if (!subject) return subject.refusal();
  return explain_subject(gateway, *subject, at, gone);
}

Result<Reasons> why_stack(Gateway& gateway, const std::string& name, std::optional<Moment> at,
                          const std::function<bool()>& gone) {
  LogIndex index;
  Result<WhySubject> stack = find_subject(
      gateway, at, [&](const View& view) { return stack_in_view(view, name); }, index);
  if (may_be_removed(stack, index)) {
    Result<std::vector<std::uint64_t>> removals = removals_in_stack(gateway, name, index, gone);
    if (!removals) return removals.refusal();
    if (!removals->empty()) stack = WhySubject{.name = name, .index = index.value(), .removals = *std::move(removals)};
  }
  if (!stack) return stack.refusal();
  return explain_subject(gateway, *stack, at, gone);
}

}  // namespace skein
