// The sentence that explains a volume: where its data is, why there, and what keeps tasks from using it.
#include <fmt/format.h>

#include <algorithm>

#include "events/base/text.h"
#include "events/views/event_targets.h"
#include "runtime/history/event_words.h"
#include "runtime/history/why_story.h"

namespace skein {
namespace {

constexpr std::size_t kHomesNamed = 5;

std::string volume_deed(Narrator& narrator, const char* lead, const RecordPtr& record, const std::string& id) {
  return record ? lead + narrator.deed(*record, id) : "";
}

// The record is listed as a step. Returns " at TIME".
std::string with_step(Narrator& narrator, const Record& record, const Event& event) {
  narrator.add_step(record, event, what_happened(event) + reason_words(record.origin()));
  return " at " + time_words(record.at_ns());
}

// With the drain that has caused it, if that is known.
std::string move_clause(Narrator& narrator, const Record& begun, const std::string& id) {
  std::string deed = narrator.deed(begun, id);
  if (begun.origin().cause().kind() != Cause::NODE_DRAINED) return deed;
  const std::string drain = narrator.clause(narrator.facts().cause_of(begun, {}, nullptr));
  return drain.empty() ? deed : drain;
}

std::string holder_words(Narrator& narrator, std::uint64_t index, const std::string& id, const std::string& hostname) {
  const NodePtr node = narrator.facts().node_at(index, id);
  return hostname + (node && node->status().state() == NodeStatus::DOWN ? " (which is down)" : "");
}

std::string failover_clause(Narrator& narrator, const Record& record, const Event& event) {
  const VolumeOpening& opening = event.volume_owner_changed().opening();
  const std::string when = with_step(narrator, record, event);
  if (is_done_by_person(record.origin(), event))
    return fmt::format("{} made it fail over from {}{}{}", person_words(record.origin()), opening.from_hostname(), when,
                       reason_words(record.origin()));
  return fmt::format("it failed over{}, after {} went down", when, opening.from_hostname());
}

// Why the volume is on its node; empty if those records were dropped.
std::string owner_clause(Narrator& narrator, const ClusterVolume& volume) {
  LogFacts& facts = narrator.facts();
  const RecordPtr changed = facts.last_with(Event::kVolumeOwnerChanged, volume.id());
  if (!changed) return {};
  const Event& event = *std::ranges::find_if(changed->events(), [&](const Event& each) {
    return each.has_volume_owner_changed() && each.id() == volume.id();
  });
  const VolumeOpening::Reason reason = event.volume_owner_changed().opening().reason();
  if (reason == VolumeOpening::FAILED_OVER) return " because " + failover_clause(narrator, *changed, event);
  const std::string when = with_step(narrator, *changed, event);
  if (reason == VolumeOpening::CREATED) return ", where its first task was placed" + when;
  if (reason == VolumeOpening::RESTORED && is_done_by_person(changed->origin(), event))
    return fmt::format(", where {} restored it{}{}", person_words(changed->origin()), when,
                       reason_words(changed->origin()));
  const RecordPtr begun = facts.last_with(Event::kVolumeMoveBegun, volume.id());
  if (!begun) return {};
  return (reason == VolumeOpening::MOVED ? " because " : "; ") + move_clause(narrator, *begun, volume.id());
}

std::string loss_clause(Narrator& narrator, const ClusterVolume& volume) {
  if (volume.has_opening()) return "; it is not open yet";
  const RecordPtr record = narrator.facts().last_with(Event::kVolumeOpened, volume.id());
  if (!record) return {};
  for (const Event& event : record->events()) {
    if (event.id() != volume.id() || event.volume_opened().reason() != VolumeOpening::FAILED_OVER) continue;
    with_step(narrator, *record, event);
    return event.volume_opened().loses_nothing()
               ? "; nothing was lost"
               : "; what was written after " + time_words(event.volume_opened().data_at_ns()) + " was lost";
  }
  return {};
}

std::string cluster_volume_story(Narrator& narrator, const ClusterVolume& volume, std::uint64_t index) {
  LogFacts& facts = narrator.facts();
  if (volume.removing()) return "is being removed";
  std::string text = "has no node yet: it gets one with its first task";
  if (!volume.owner().empty()) {
    text = "is on " + holder_words(narrator, index, volume.owner(), volume.owner_hostname());
    text += owner_clause(narrator, volume);
    text += loss_clause(narrator, volume);
    const auto holder = [&](const VolumeCopy& copy) {
      return holder_words(narrator, index, copy.node_id(), copy.hostname());
    };
    text +=
        volume.copies().empty() ? "; it has no copy" : "; it is copied to " + join_text(volume.copies(), ", ", holder);
  }
  if (const VolumeSpec::Availability availability = volume.spec().availability(); availability != VolumeSpec::ACTIVE)
    text += (availability == VolumeSpec::DRAIN ? "; it is drained" : "; it is paused") +
            volume_deed(narrator, ": ", facts.record(volume.spec_index()), volume.id());
  if (!volume.move_failure().empty())
    text += volume_deed(narrator, "; ", facts.last_with(Event::kVolumeMoveFailed, volume.id()), volume.id());
  return text;
}

// A record may place several volumes.
std::string home_story(Narrator& narrator, const VolumeHome& home, std::uint64_t index) {
  const std::string left = home.left_on().empty() ? "" : "; earlier data was left on " + home.left_on();
  const std::string where = home.node_id().empty()
                                ? "has no node"
                                : "is on " + holder_words(narrator, index, home.node_id(), home.hostname());
  const RecordPtr record = narrator.facts().record(home.index());
  if (!record) return where + left;
  for (const Event& event : record->events()) {
    if (event.volume_placed().volume() != home.volume() || event.volume_placed().service() != home.service()) continue;
    if (is_done_by_person(record->origin(), event)) break;
    return fmt::format("{}, where a task of {} started with it{}{}", where, home.service(),
                       with_step(narrator, *record, event), left);
  }
  const auto moved = std::ranges::find_if(record->events(), &Event::has_local_move_advanced);
  const RecordPtr begun =
      moved == record->events().end() ? nullptr : narrator.facts().record(record->origin().cause_index());
  if (!begun) return where + volume_deed(narrator, " because ", record, {}) + left;
  with_step(narrator, *record, *moved);
  return where + " because " + move_clause(narrator, *begun, {}) + left;
}

}  // namespace

std::string volume_story(Narrator& narrator, const WhySubject& subject) {
  std::string text = "volume " + subject.name + " ";
  if (subject.volume) text += cluster_volume_story(narrator, *subject.volume, subject.index);
  for (std::size_t at = 0; at < std::min(subject.homes.size(), kHomesNamed); ++at) {
    const VolumeHome& home = subject.homes[at];
    if (subject.homes.size() > 1) text += fmt::format("{}of service {} ", at == 0 ? "" : "; that ", home.service());
    text += home_story(narrator, home, subject.index);
  }
  if (subject.move)
    text += (subject.move->has_restores() ? "; it is being restored" : "; it is being moved") +
            volume_deed(narrator, ": ", narrator.facts().record(subject.move->index()), subject.id);
  return text;
}

}  // namespace skein
