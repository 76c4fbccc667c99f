#include "events/store/record_parser.h"

#include <climits>
#include <cstdint>
#include <cstring>
#include <string>

namespace skein {
namespace {

constexpr std::uint64_t number_tag(int field) { return static_cast<std::uint64_t>(field) << 3; }
constexpr std::uint64_t bytes_tag(int field) { return number_tag(field) | 2; }

bool has_only_ascii(std::string_view text) {
  std::uint64_t all = 0, word = 0;
  for (; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
    std::memcpy(&word, text.data(), sizeof word);
    all |= word;
  }
  for (const char c : text) all |= static_cast<unsigned char>(c);
  return (all & 0x8080'8080'8080'8080) == 0;
}

std::int64_t signed_value(const PackedField& field) { return static_cast<std::int64_t>(field.value); }
TaskState state_value(const PackedField& field) { return static_cast<TaskState>(static_cast<int>(field.value)); }

}  // namespace

template <class Message>
void RecordParser::recycle(Message* message) {
  if (message == nullptr) return;
  std::get<std::vector<std::unique_ptr<Message>>>(spares_).emplace_back(message)->Clear();
}

template <class Message>
Message* RecordParser::take_spare() {
  auto& spares = std::get<std::vector<std::unique_ptr<Message>>>(spares_);
  if (spares.empty()) return new Message;
  Message* const message = spares.back().release();
  spares.pop_back();
  return message;
}

template <class Message>
RecordParser::Read RecordParser::merge(std::string_view bytes, Message& message) {
  PackedFields fields{bytes};
  for (PackedField field; fields.next(field); bytes = fields.rest()) {
    const Read result = read(field, message);
    if (result == Read::damaged) return result;
    if (result == Read::left_to_library) break;
  }
  if (bytes.empty()) return Read::done;
  const google::protobuf::StringPiece rest{bytes.data(), bytes.size()};
  return message.template ParseFrom<Message::kMerge>(rest) ? Read::done : Read::damaged;
}

Record* RecordParser::parse(std::string_view bytes) {
  clear();
  return bytes.size() <= INT_MAX && merge(bytes, record_) == Read::done ? &record_ : nullptr;
}

// Clear() keeps the memory of strings and of repeated messages, but deletes singular submessages.
void RecordParser::clear() {
  recycle(record_.unsafe_arena_release_origin());
  for (Event& event : *record_.mutable_events()) {
    if (event.has_task_observed()) recycle(event.mutable_task_observed()->unsafe_arena_release_status());
    recycle(event.unsafe_arena_release_task_observed());
    recycle(event.unsafe_arena_release_task_created());
    recycle(event.unsafe_arena_release_task_assigned());
  }
  record_.Clear();
}

// Text that is not ASCII is left to libprotobuf, which validates UTF-8.
RecordParser::Read RecordParser::read_text(const PackedField& field, std::string& text) {
  if (!has_only_ascii(field.text)) return Read::left_to_library;
  text.clear();
  text.append(field.text);  // assign() would check for an overlap
  return Read::done;
}

RecordParser::Read RecordParser::read(const PackedField& field, Record& record) {
  switch (field.tag) {
    case number_tag(Record::kIndexFieldNumber):
      return record.set_index(field.value), Read::done;
    case number_tag(Record::kTermFieldNumber):
      return record.set_term(field.value), Read::done;
    case number_tag(Record::kAtNsFieldNumber):
      return record.set_at_ns(signed_value(field)), Read::done;
    case bytes_tag(Record::kOriginFieldNumber):
      if (!record.has_origin()) record.unsafe_arena_set_allocated_origin(take_spare<Origin>());
      return merge(field.text, *record.mutable_origin());
    case bytes_tag(Record::kEventsFieldNumber):
      return merge(field.text, *record.add_events());
    default:
      return Read::left_to_library;
  }
}

RecordParser::Read RecordParser::read(const PackedField& field, Origin& origin) {
  switch (field.tag) {
    case bytes_tag(Origin::kPrincipalFieldNumber):
      return read_text(field, *origin.mutable_principal());
    case bytes_tag(Origin::kNodeIdFieldNumber):
      return read_text(field, *origin.mutable_node_id());
    case number_tag(Origin::kCauseIndexFieldNumber):
      return origin.set_cause_index(field.value), Read::done;
    case bytes_tag(Origin::kViaFieldNumber):
      return read_text(field, *origin.mutable_via());
    default:
      return Read::left_to_library;
  }
}

RecordParser::Read RecordParser::read(const PackedField& field, Event& event) {
  switch (field.tag) {
    case bytes_tag(Event::kIdFieldNumber):
      return read_text(field, *event.mutable_id());
    case bytes_tag(Event::kTaskCreatedFieldNumber):
      if (!event.has_task_created()) event.unsafe_arena_set_allocated_task_created(take_spare<TaskCreated>());
      return merge(field.text, *event.mutable_task_created());
    case bytes_tag(Event::kTaskAssignedFieldNumber):
      if (!event.has_task_assigned()) event.unsafe_arena_set_allocated_task_assigned(take_spare<TaskAssigned>());
      return merge(field.text, *event.mutable_task_assigned());
    case bytes_tag(Event::kTaskObservedFieldNumber):
      if (!event.has_task_observed()) event.unsafe_arena_set_allocated_task_observed(take_spare<TaskObserved>());
      return merge(field.text, *event.mutable_task_observed());
    default:
      return Read::left_to_library;
  }
}

RecordParser::Read RecordParser::read(const PackedField& field, TaskCreated& created) {
  switch (field.tag) {
    case bytes_tag(TaskCreated::kServiceIdFieldNumber):
      return read_text(field, *created.mutable_service_id());
    case number_tag(TaskCreated::kSpecVersionFieldNumber):
      return created.set_spec_version(field.value), Read::done;
    case number_tag(TaskCreated::kSlotFieldNumber):
      return created.set_slot(field.value), Read::done;
    case number_tag(TaskCreated::kDesiredFieldNumber):
      return created.set_desired(state_value(field)), Read::done;
    case number_tag(TaskCreated::kStateFieldNumber):
      return created.set_state(state_value(field)), Read::done;
    case bytes_tag(TaskCreated::kReplacesFieldNumber):
      return read_text(field, *created.mutable_replaces());
    default:
      return Read::left_to_library;
  }
}

RecordParser::Read RecordParser::read(const PackedField& field, TaskAssigned& assigned) {
  if (field.tag != bytes_tag(TaskAssigned::kNodeIdFieldNumber)) return Read::left_to_library;
  return read_text(field, *assigned.mutable_node_id());
}

RecordParser::Read RecordParser::read(const PackedField& field, TaskObserved& observed) {
  if (field.tag != bytes_tag(TaskObserved::kStatusFieldNumber)) return Read::left_to_library;
  if (!observed.has_status()) observed.unsafe_arena_set_allocated_status(take_spare<TaskStatus>());
  return merge(field.text, *observed.mutable_status());
}

RecordParser::Read RecordParser::read(const PackedField& field, TaskStatus& status) {
  switch (field.tag) {
    case number_tag(TaskStatus::kStateFieldNumber):
      return status.set_state(state_value(field)), Read::done;
    case number_tag(TaskStatus::kAtNsFieldNumber):
      return status.set_at_ns(signed_value(field)), Read::done;
    case bytes_tag(TaskStatus::kMessageFieldNumber):
      return read_text(field, *status.mutable_message());
    case bytes_tag(TaskStatus::kContainerIdFieldNumber):
      return read_text(field, *status.mutable_container_id());
    case number_tag(TaskStatus::kPidFieldNumber):
      return status.set_pid(signed_value(field)), Read::done;
    case number_tag(TaskStatus::kHasContainerFieldNumber):
      return status.set_has_container(field.value != 0), Read::done;
    default:
      return Read::left_to_library;
  }
}

}  // namespace skein
