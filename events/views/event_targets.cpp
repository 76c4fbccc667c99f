#include "events/views/event_targets.h"

#include "events/base/ascii.h"
#include "events/base/ids.h"

namespace skein {

std::string short_command_id(const std::string& id, std::size_t size) {
  return is_object_id(id) ? id.substr(0, size) : id;
}

std::string_view person_of(std::string_view principal) { return principal.substr(0, principal.find(" (")); }

std::string program_of(std::string_view via) { return lower_case(via.substr(0, via.find('/'))); }

bool is_access(const Event& event) { return event.has_access_logged() || event.has_accesses_dropped(); }

bool is_done_by_person(const Origin& origin, const Event& event) {
  if (is_access(event)) return true;
  const std::string& principal = origin.principal();
  const bool is_node = principal.starts_with("node ") && person_of(principal) == principal;
  if (principal.empty() || principal == "skein" || is_node) return false;
  return aggregate_of(event) != Aggregate::task && !event.has_payload_erased() &&
         !event.has_service_update_progressed() && !event.has_content_kept();
}

std::string_view stack_in(const Labels& labels) {
  for (const Label& label : labels)
    if (label.key() == "com.docker.stack.namespace") return label.value();
  return {};
}

std::string_view name_in(const Event& event) {
  switch (event.body_case()) {
    case Event::kAccessLogged:
      return event.access_logged().name();
    case Event::kProblemBegan:
      return event.problem_began().problem().name();
    case Event::kProblemEnded:
      return event.problem_ended().problem().name();
    case Event::kTagCreated:
      return event.tag_created().tag().name();
    case Event::kTagRemoved:
      return event.tag_removed().name();
    case Event::kSettingChanged:
      return event.setting_changed().name();
    case Event::kVolumePlaced:
      return event.volume_placed().volume();
    case Event::kVolumeLeftBehind:
      return event.volume_left_behind().volume();
    case Event::kVolumeForgotten:
      return event.volume_forgotten().volume();
    case Event::kLocalMoveBegun:
      return event.local_move_begun().move().volume();
    case Event::kLocalMoveAdvanced:
      return event.local_move_advanced().volume();
    case Event::kLocalMoveEnded:
      return event.local_move_ended().volume();
    case Event::kPlainBackupEnded:
      return event.plain_backup_ended().volume();
    case Event::kPlainRestoreBegun:
      return event.plain_restore_begun().volume();
    case Event::kPlainRestoreEnded:
      return event.plain_restore_ended().volume();
    default:
      return {};
  }
}

AccessTarget target_of_access(const Event& event) {
  const std::string_view name = event.access_logged().name(), action = event.access_logged().action();
  if (name.empty()) return {};
  // "SERVICE.SLOT.TASK". The task may be gone by the time that its node reports the access.
  if (is_object_id(event.id()) && name.ends_with("." + event.id()))
    return {Aggregate::service, name.substr(0, name.find('.'))};
  const AggregateRow* row = aggregate_named(action.substr(0, action.find(' ')));
  // The name may be that of a plain volume, which must not be taken for the prefix of an id.
  if (row != nullptr && row->kind == Aggregate::volume) return {};
  return row != nullptr && row->has_table() ? AccessTarget{row->kind, name} : AccessTarget{};
}

}  // namespace skein
