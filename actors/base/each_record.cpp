#include "actors/base/each_record.h"

#include <variant>

#include "events/base/prefetch.h"

namespace skein {
namespace {

template <class Prefetch>
void for_first_tasks(std::span<const FoldedRecordPtr> records, Prefetch prefetch) {
  for (const FoldedRecordPtr& record : records)
    if (const auto* task = record->changes.empty() ? nullptr : std::get_if<TaskPtr>(&record->changes[0].change.state))
      prefetch(**task);
}

}  // namespace

// Each loop reads only what the one before has requested.
void prefetch_records(std::span<const FoldedRecordPtr> records) {
  for (const FoldedRecordPtr& record : records) prefetch_object(*record);
  for (const FoldedRecordPtr& record : records) {
    prefetch_object(*record->record);
    if (!record->changes.empty()) prefetch_object(record->changes[0]);
  }
  for_first_tasks(records, prefetch_object<Task>);
  for_first_tasks(records, [](const Task& task) {
    prefetch_object(task.status());
    for (const std::string* text : {&task.id(), &task.service_id(), &task.node_id()}) prefetch_line(text);
  });
  for_first_tasks(records, [](const Task& task) {
    for (const std::string* text : {&task.id(), &task.service_id(), &task.node_id()}) prefetch_line(text->data());
  });
}

}  // namespace skein
