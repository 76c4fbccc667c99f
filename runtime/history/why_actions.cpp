// The part of Narrator that says what a record did to a node, a service or another object.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "events/domain/node_shutdown.h"
#include "events/views/event_targets.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/event_words.h"
#include "runtime/history/why_narrator.h"

namespace skein {
namespace {

constexpr std::size_t kLabelsNamed = 3;
constexpr std::int64_t kJoinTime_ns = 60'000'000'000;  // a node that is first ready later than this has not just joined

// " (-rack, +zone)". The values are not for readers.
std::string label_changes(const Labels& before, const Labels& after) {
  std::vector<std::string> changes;
  const auto add_missing = [&changes](const char* sign, const Labels& from, const Labels& in) {
    std::set<std::pair<std::string_view, std::string_view>> known;
    for (const Label& label : in) known.emplace(label.key(), label.value());
    for (const Label& label : from)
      if (!known.contains({label.key(), label.value()})) changes.push_back(sign + label.key());
  };
  add_missing("-", before, after);
  add_missing("+", after, before);
  if (changes.size() > kLabelsNamed) {
    changes.resize(kLabelsNamed);
    changes.emplace_back("...");
  }
  return changes.empty() ? "" : fmt::format(" ({})", fmt::join(changes, ", "));
}

std::string node_spec_action(const NodePtr& before, const NodePtr& after, const std::string& noun) {
  if (!before || !after) return "updated " + noun;
  const NodeSpec& spec = after->spec();
  const std::string labels = label_changes(before->spec().labels(), spec.labels());
  if (before->spec().availability() != spec.availability()) {
    const char* verb = spec.availability() == NodeSpec::DRAIN   ? "drained"
                       : spec.availability() == NodeSpec::PAUSE ? "paused"
                                                                : "activated";
    return fmt::format("{} {}{}", verb, noun, labels.empty() ? "" : " and changed its labels" + labels);
  }
  if (!labels.empty()) return "changed the labels of " + noun + labels;
  if (before->spec().role() != spec.role()) return (spec.role() == MANAGER ? "promoted " : "demoted ") + noun;
  return "updated " + noun;
}

// What a person did; empty for other events.
std::string user_action(const Event& event, Cause::Kind kind, const std::string& noun) {
  if (creates_object(event)) return "created " + noun;
  if (removes_object(event)) return "removed " + noun;
  switch (event.body_case()) {
    case Event::kServiceUpdated:
      if (kind != Cause::SCALED_UP && kind != Cause::SCALED_DOWN) return "updated " + noun;
      return fmt::format("scaled {} to {}", noun, event.service_updated().spec().replicated().replicas());
    case Event::kServiceRolledBack:
      return "rolled " + noun + " back";
    case Event::kSecretRelabelled:
    case Event::kConfigRelabelled:
      return "changed the labels of " + noun;
    case Event::kSecretReplaced:
    case Event::kConfigReplaced:
      return "replaced the content of " + noun;
    case Event::kSecretReissued:
    case Event::kConfigReissued:
      return "sent the content of " + noun + " again";
    case Event::kVolumePlaced:
      return fmt::format("moved volume {} to {}", event.volume_placed().volume(), event.volume_placed().hostname());
    case Event::kVolumeLeftBehind:
      return "released volume " + event.volume_left_behind().volume();
    case Event::kVolumeUpdated:
      return event.volume_updated().spec().availability() == VolumeSpec::DRAIN ? "drained " + noun : "updated " + noun;
    case Event::kRevertBegun:
      return "began a revert (" + what_happened(event) + ")";
    default:
      return {};
  }
}

std::string canary_action(const Origin& origin, const Canary& canary, const std::string& noun) {
  const std::string subject = noun == "it" ? "its canary" : "the canary of " + noun;
  if (canary.order() != Canary::NONE)
    return person_words(origin) + (canary.order() == Canary::REJECT ? " rejected " : " promoted ") + subject;
  const char* verb = canary.phase() == Canary::FAILED    ? "failed"
                     : canary.phase() == Canary::PASSED  ? "passed"
                     : canary.phase() == Canary::SKIPPED ? "was skipped"
                                                         : "went on";
  return fmt::format("{} {} ({})", subject, verb, canary.message());
}

bool is_step_of_volume(const Event& event) {
  return event.has_volume_move_begun() || event.has_volume_owner_changed() || event.has_volume_opened() ||
         event.has_volume_move_failed() || event.has_local_move_begun() || event.has_local_move_advanced() ||
         event.has_local_move_ended();
}

// REQUIRES is_step_of_volume(event). `noun` is empty for a plain volume.
std::string volume_action(const Origin& origin, const Event& event, const std::string& noun) {
  const std::string who = is_done_by_person(origin, event) ? person_words(origin) : "the leader";
  const std::string details = volume_event_words(event);
  switch (event.body_case()) {
    case Event::kVolumeMoveBegun:
      if (event.volume_move_begun().move().has_restores()) return fmt::format("{} began to restore {}", who, noun);
      return fmt::format("{} began to move {} to {}", who, noun, event.volume_move_begun().move().to_hostname());
    case Event::kLocalMoveBegun:
      return fmt::format("{} began to move volume {} to {}", who, event.local_move_begun().move().volume(),
                         event.local_move_begun().move().to_hostname());
    case Event::kVolumeOwnerChanged:
      return fmt::format("{} assigned {} ({})", who, noun, details);
    case Event::kVolumeOpened:
      return fmt::format("{} was opened ({})", noun, details);
    case Event::kVolumeMoveFailed:
      return fmt::format("the move of {} failed ({})", noun, details);
    case Event::kLocalMoveAdvanced:
      if (const LocalMoveAdvanced& moved = event.local_move_advanced(); moved.phase() == VolumeMove::CLEANING)
        return fmt::format("volume {} moved to {}", moved.volume(), moved.hostname());
      return "a move went on (" + details + ")";
    default:
      return "a move ended (" + details + ")";
  }
}

}  // namespace

std::string Narrator::noun(const Record& record, const Event& event, bool may_be_pronoun) {
  const Aggregate kind = aggregate_of(event);
  if (may_be_pronoun && event.id() == subject_) return "it";
  if (!row_of(kind).has_table()) return {};
  const std::string name = facts_.name_of(kind, event.id(), record.index() - (removes_object(event) ? 1 : 0));
  const bool needs_kind = kind != Aggregate::node && (kind != Aggregate::service || creates_object(event));
  return needs_kind ? fmt::format("{} {}", aggregate_name(kind), name) : name;
}

std::string Narrator::revert_action(const Origin& origin) {
  const RecordPtr begun = facts_.record(origin.revert_index());
  std::string what;
  if (begun && !begun->events().empty() && begun->events(0).has_revert_begun()) {
    const RevertIntent& intent = begun->events(0).revert_begun().intent();
    causes_.insert(begun->index());
    if (!intent.undone_command().empty()) return "reverted command " + short_command_id(intent.undone_command());
    what = !intent.stack().empty()     ? " stack " + intent.stack()
           : !intent.service().empty() ? " service " + intent.service()
                                       : " the cluster";
  }
  return fmt::format("reverted{} to index {}", what, origin.cause_index());
}

std::string Narrator::node_action(const Record& record, const Event& event, const std::string& noun) {
  const std::string person = person_words(record.origin());
  switch (event.body_case()) {
    case Event::kNodeJoined:
      return noun + " joined the cluster";
    case Event::kNodeRemoved:
      return fmt::format("{} removed {}", person, noun);
    case Event::kNodeSpecChanged:
      return person + " " +
             node_spec_action(facts_.node_at(record.index() - 1, event.id()),
                              facts_.node_at(record.index(), event.id()), noun);
    case Event::kNodeRoleChanged:
      return fmt::format("{} became a {}", noun, skein::name_of(event.node_role_changed().role()));
    case Event::kNodeDescribed:
      return noun + " reported other resources or properties";
    case Event::kNodeStatusChanged: {
      const NodeStatus& status = event.node_status_changed().status();
      if (status.state() == NodeStatus::DOWN)
        return noun + " went down" + (status.message().empty() ? "" : " (" + status.message() + ")");
      if (node::is_shutting_down(status)) return noun + " began to shut down";
      const NodePtr before = facts_.node_at(record.index() - 1, event.id());
      const bool is_first = before && before->status().state() == NodeStatus::UNKNOWN &&
                            status.state() == NodeStatus::READY &&
                            record.at_ns() - before->created_at_ns() < kJoinTime_ns;
      return fmt::format("{} {}became {}", noun, is_first ? "joined and " : "", skein::name_of(status.state()));
    }
    default:
      return noun + " changed";
  }
}

std::string Narrator::action(const Record& record, const Event& event, Cause::Kind kind, const std::string& noun) {
  const Origin& origin = record.origin();
  if (origin.revert_index() != 0) return person_words(origin) + " " + revert_action(origin);
  if (aggregate_of(event) == Aggregate::node) return node_action(record, event, noun);
  if (is_step_of_volume(event)) return volume_action(origin, event, noun);
  if (event.has_service_job_due()) return "the schedule of " + this->noun(record, event, false) + " was due";
  if (event.has_service_canary_progressed())
    return canary_action(origin, event.service_canary_progressed().canary(), noun);
  if (event.service_rolled_back().automatic()) return noun + " was rolled back automatically";
  if (event.service_updated().refreshes()) return noun + " was updated to the new content of a secret or config";
  const std::string done = user_action(event, kind, noun);
  return done.empty() ? event_type(event) + " was logged" : person_words(origin) + " " + done;
}

std::string Narrator::deed(const Record& record, const std::string& id, Cause::Kind kind) {
  if (record.events().empty()) return "record " + std::to_string(record.index()) + " was written";
  const Event* about = first_event_of(record, id);
  if (const auto step = std::ranges::find_if(record.events(), is_step_of_volume);
      about == nullptr && step != record.events().end())
    about = &*step;
  const Event& event = about != nullptr ? *about : record.events(0);
  const Origin& origin = record.origin();
  add_step(record, event, action(record, event, kind, noun(record, event, false)) + reason_words(origin));
  if (event.service_updated().refreshes() && origin.cause_index() < record.index())
    if (const RecordPtr replaced = facts_.record(origin.cause_index())) {
      causes_.insert(replaced->index());
      return deed(*replaced, {});
    }
  std::string text = fmt::format("{} at {}{}", action(record, event, kind, noun(record, event, true)),
                                 time_words(record.at_ns()), reason_words(origin));
  // In the record of a revert, cause_index is the moment to which it returns.
  if (is_step_of_volume(event) && origin.revert_index() == 0 && origin.cause_index() != 0 &&
      origin.cause_index() < record.index())
    if (const RecordPtr earlier = facts_.record(origin.cause_index())) {
      causes_.insert(earlier->index());
      return text + ", after " + deed(*earlier, origin.cause().object());
    }
  const bool is_failure =
      event.service_rolled_back().automatic() || event.service_canary_progressed().canary().phase() == Canary::FAILED;
  if (!is_failure || !origin.has_cause()) return text;
  const std::string failure = clause(facts_.cause_of(record, event.id(), nullptr));
  return failure.empty() ? text : text + ", after " + failure;
}

}  // namespace skein
