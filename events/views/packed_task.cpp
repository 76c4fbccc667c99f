#include "events/views/packed_task.h"

#include "events/base/check.h"

namespace skein {
namespace {

struct PackedField {
  std::uint64_t number = 0;
  std::uint64_t value = 0;  // of a number
  std::string_view text;    // of a text or a message
};

// Reads the fields of a serialised message in their order. A state of the past has thousands of small tasks, and
// protobuf's reader takes several times as long to begin with each.
class PackedFields {
 public:
  explicit PackedFields(std::string_view bytes) : rest_{bytes} {}

  // False at the end and at damage. Always inlined, so that the field stays in registers.
  [[gnu::always_inline]] bool next(PackedField& field) {
    if (rest_.empty()) return false;
    const std::uint64_t tag = varint();
    field = {tag >> 3, 0, {}};
    switch (tag & 7) {
      case 0:
        field.value = varint();
        break;
      case 1:
        take(sizeof(std::uint64_t));
        break;
      case 2:
        field.text = take(varint());
        break;
      case 5:
        take(sizeof(std::uint32_t));
        break;
      default:
        damaged_ = true;
    }
    return !damaged_;
  }
  bool damaged() const { return damaged_; }

 private:
  std::uint64_t varint() {
    if (rest_.empty() || static_cast<unsigned char>(rest_.front()) >= 0x80) return long_varint();
    const auto value = static_cast<unsigned char>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }
  std::uint64_t long_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return value;
    }
    damaged_ = true;
    return 0;
  }
  std::string_view take(std::uint64_t size) {
    damaged_ |= size > rest_.size();
    if (damaged_) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
  bool damaged_ = false;
};

TaskState state_in(std::string_view status) {
  PackedFields fields{status};
  TaskState state{};
  for (PackedField field; fields.next(field) && field.number <= TaskStatus::kStateFieldNumber;)
    if (field.number == TaskStatus::kStateFieldNumber) state = static_cast<TaskState>(field.value);
  CHECK(!fields.damaged(), "a stored task is damaged");
  return state;
}

}  // namespace

std::optional<PackedTaskKeys> packed_task_keys(std::string_view bytes) {
  PackedFields fields{bytes};
  PackedTaskKeys keys;
  for (PackedField field; fields.next(field) && field.number <= Task::kNodeIdFieldNumber;) {
    if (field.number == Task::kIdFieldNumber) keys.id = field.text;
    if (field.number == Task::kServiceIdFieldNumber) keys.service_id = field.text;
    if (field.number == Task::kSpecVersionFieldNumber) keys.spec_version = field.value;
    if (field.number == Task::kSlotFieldNumber) keys.slot = field.value;
    if (field.number == Task::kNodeIdFieldNumber) keys.node_id = field.text;
  }
  if (fields.damaged() || keys.id.empty() || keys.id.size() >= 128) return std::nullopt;
  return keys;
}

TaskProgress progress_of(const Task& task) {
  return {task.desired(), task.status().state(), task.job_iteration(), task.node_id()};
}

TaskProgress progress_of(std::string_view bytes) {
  PackedFields fields{bytes};
  TaskProgress progress;
  for (PackedField field; fields.next(field) && field.number <= Task::kJobIterationFieldNumber;) {
    if (field.number == Task::kNodeIdFieldNumber) progress.node_id = field.text;
    if (field.number == Task::kDesiredFieldNumber) progress.desired = static_cast<TaskState>(field.value);
    if (field.number == Task::kStatusFieldNumber) progress.state = state_in(field.text);
    if (field.number == Task::kJobIterationFieldNumber) progress.job_iteration = field.value;
  }
  CHECK(!fields.damaged(), "a stored task is damaged");
  return progress;
}

}  // namespace skein
