#include "events/domain/log_retention.h"

#include <utility>

#include "events/base/clock.h"
#include "events/domain/settings.h"
#include "events/domain/stamp.h"

namespace skein::log_retention {

Settings settings_of(const Cluster& state) {
  const ClusterSpec& spec = state.spec();
  const bool archives = settings::is_on(spec, settings::kLogArchive);
  return {settings::duration_ns(spec, settings::kLogKeepAge), settings::size_bytes(spec, settings::kLogKeepSize),
          archives ? std::string{settings::value_of(spec, settings::kLogArchive)} : std::string{}};
}

std::optional<Hold> oldest_hold(const Cluster& state) {
  if (state.has_revert()) return Hold{state.dropped().last_index(), "a revert that is under way"};
  std::optional<Hold> oldest;
  for (const Tag& tag : state.tags())
    if (!oldest || tag.index() < oldest->index) oldest = Hold{tag.index(), "the tag " + tag.name()};
  return oldest;
}

Result<Decision> decide(const Cluster& state, const RecordsDropped& proposed, const Settings& planned_with) {
  const Settings now = settings_of(state);
  if (now != planned_with || !now.drops() || proposed.archive() != now.archive)
    return Refusal{Errc::conflict, "the settings of the retention have changed"};
  if (proposed.first_index() != state.dropped().last_index() + 1 || proposed.last_index() < proposed.first_index())
    return Refusal{Errc::conflict, "these records are not the oldest of the log"};
  if (const std::optional<Hold> hold = oldest_hold(state); hold && hold->index < proposed.last_index())
    return Refusal{Errc::conflict, "these records are kept for " + hold->by};
  Event event = event_for(state.id());
  *event.mutable_records_dropped() = proposed;
  Decision decision;
  decision.events.push_back(std::move(event));
  return decision;
}

void evolve(Cluster& state, const RecordsDropped& dropped) {
  DroppedRecords& all = *state.mutable_dropped();
  all.set_last_index(dropped.last_index());
  all.set_last_at_ns(dropped.last_at_ns());
  all.set_last_digest(dropped.last_digest());
  all.set_tree_root(dropped.tree_root());
  if (dropped.archive().empty()) return;
  if (dropped.archive() != all.archive() || dropped.first_index() != all.archived_last() + 1)
    all.set_archived_first(dropped.first_index());
  all.set_archive(dropped.archive());
  all.set_archived_last(dropped.last_index());
}

Refusal refusal(const Cluster& state) {
  const DroppedRecords& dropped = state.dropped();
  std::string text = "the log begins with record " + std::to_string(dropped.last_index() + 1) +
                     "; the records before it, up to " + rfc3339(WallTime{dropped.last_at_ns()}) + ", were dropped";
  if (dropped.archive().empty()) return {Errc::not_found, text + " without an archive"};
  return {Errc::not_found, text + ". The archive " + dropped.archive() + " has the records " +
                               std::to_string(dropped.archived_first()) + " to " +
                               std::to_string(dropped.archived_last()) + ": read it with \"skein --archive " +
                               dropped.archive() + " ...\""};
}

}  // namespace skein::log_retention
