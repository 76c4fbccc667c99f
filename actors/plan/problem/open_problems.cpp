#include "actors/plan/problem/open_problems.h"

#include <algorithm>

#include "events/domain/problems.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kProblemSeenFor_ns = 10 * kSecondNs;  // however old it is: nodes must report to a new leader
constexpr std::int64_t kUrgentSeenFor_ns = 4 * kSecondNs;    // by two surveys

}  // namespace

OpenProblems::OpenProblems(const std::vector<Problem>& logged, std::int64_t now_ns)
    : logged_{logged.size()}, began_ns_{now_ns} {
  for (const Problem& problem : logged) {
    Entry entry{problem, problem.needs_acknowledgement(), true, problem.severity(), now_ns};
    settle(entries_.emplace(problems::key_of(problem), std::move(entry)).first);
  }
}

std::int64_t OpenProblems::due_ns(const Entry& entry) const {
  if (!entry.is_present) return entry.changed_ns + kProblemEndsAfter_ns;
  const std::int64_t usual_ns = entry.changed_ns + kProblemBeginsAfter_ns;
  if (!is_urgent_ || entry.problem.severity() != Problem::CRITICAL) return usual_ns;
  return std::min(usual_ns, std::max(entry.urgent_ns, began_ns_ + kProblemSeenFor_ns));
}

void OpenProblems::settle(Entries::iterator entry) {
  const Entry& state = entry->second;
  const bool is_worse = state.is_present && state.problem.severity() > state.logged_severity;
  if (state.is_present != state.is_logged || is_worse) return (void)waiting_.insert(entry->first);
  waiting_.erase(entry->first);
  if (!state.is_present) entries_.erase(entry);
}

void OpenProblems::set(const std::string& source, std::vector<Problem> found, std::int64_t now_ns) {
  std::set<std::string> keys;
  for (Problem& problem : found) {
    const auto [entry, is_new] = entries_.try_emplace(problems::key_of(problem));
    Entry& state = entry->second;
    keys.insert(entry->first);
    if (!is_new) problem.set_since_ns(state.problem.since_ns());
    if (problem.since_ns() == 0 || problem.since_ns() > now_ns) problem.set_since_ns(now_ns);
    if (!state.is_present || (state.is_logged && state.problem.severity() != problem.severity()))
      state.changed_ns = now_ns;
    if (!state.is_present || state.problem.severity() != problem.severity())
      state.urgent_ns =
          std::max((is_new ? problem.since_ns() : now_ns) + kUrgentProblemAfter_ns, now_ns + kUrgentSeenFor_ns);
    // It may have begun under an earlier leader.
    if (is_new) state.changed_ns = std::max(problem.since_ns(), now_ns + kProblemSeenFor_ns - kProblemBeginsAfter_ns);
    state.problem = std::move(problem);
    state.is_present = true;
    settle(entry);
  }
  if (auto former = sources_.extract(source); !former.empty()) {
    for (const std::string& key : former.mapped()) {
      const auto entry = entries_.find(key);
      if (keys.contains(key) || entry == entries_.end()) continue;
      entry->second.is_present = false;
      entry->second.changed_ns = now_ns;
      settle(entry);
    }
  }
  // An alarm must not end while its object has another problem that is not logged yet.
  for (const std::string& key : keys) {
    Entry& state = entries_.at(key);
    if (state.is_logged) continue;
    const std::string& object = state.problem.object_id();
    for (auto other = entries_.lower_bound(object); other != entries_.end() && other->first.starts_with(object);
         ++other)
      if (other->second.is_logged && !other->second.is_present && other->second.problem.object_id() == object)
        state.changed_ns = std::min(state.changed_ns, now_ns - kProblemBeginsAfter_ns);
  }
  if (!keys.empty()) sources_.emplace(source, std::move(keys));
}

std::vector<Problem> OpenProblems::present() const {
  std::vector<Problem> all;
  for (const auto& [key, entry] : entries_)
    if (entry.is_present) all.push_back(entry.problem);
  return all;
}

std::vector<std::string> OpenProblems::object_ids() const {
  std::vector<std::string> ids;
  ids.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) ids.push_back(entry.problem.object_id());
  return ids;
}

std::vector<Event> OpenProblems::due(std::int64_t now_ns) const {
  std::vector<Event> events;
  std::size_t logged = logged_;
  for (const std::string& key : waiting_) {
    const Entry& entry = entries_.at(key);
    if (now_ns < due_ns(entry) || !entry.has_room(logged)) continue;
    if (!entry.is_logged) ++logged;
    events.push_back(entry.is_present ? problems::began(entry.problem) : problems::ended(entry.problem));
    if (events.size() == kProblemEventsMax) break;
  }
  return events;
}

std::int64_t OpenProblems::next_due_ns() const {
  std::int64_t next_ns = 0;
  for (const std::string& key : waiting_) {
    const Entry& entry = entries_.at(key);
    if (entry.has_room(logged_) && (next_ns == 0 || due_ns(entry) < next_ns)) next_ns = due_ns(entry);
  }
  return next_ns;
}

// A problem may have gone while its record was written. It then has no entry, and its end is due at once.
void OpenProblems::follow(const Event& event) {
  const Problem* problem = problems::of_event(event);
  if (problem == nullptr) return;
  const auto [entry, is_new] = entries_.try_emplace(problems::key_of(*problem));
  Entry& state = entry->second;
  if (is_new) state = {*problem, false, false, Problem::WARNING, problem->since_ns()};
  if (state.is_logged) --logged_;
  state.is_logged = event.has_problem_began();
  if (state.is_logged) ++logged_;
  if (problem->needs_acknowledgement()) state.is_present = state.is_logged;
  state.logged_severity = state.is_logged ? problem->severity() : Problem::WARNING;
  settle(entry);
}

void OpenProblems::restart_delays(std::int64_t now_ns) {
  began_ns_ = now_ns;
  for (auto& [key, entry] : entries_) {
    entry.changed_ns = entry.urgent_ns = now_ns;
    entry.problem.set_since_ns(std::min(entry.problem.since_ns(), now_ns));
  }
}

}  // namespace skein::plan
