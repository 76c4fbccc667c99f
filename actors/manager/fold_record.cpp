#include "actors/manager/fold_record.h"

#include <utility>

namespace skein {

FoldedRecordPtr fold_record(View& view, const RecordPtr& record) {
  auto folded = std::make_shared<FoldedRecord>();
  folded->record = record;
  for (const Event& event : record->events())
    if (event.has_service_updated() || event.has_service_rolled_back())
      if (ServicePtr service = view.service(event.id())) folded->replaced.push_back(std::move(service));
  for (Change& change : view.apply(*record)) {
    SpecPtr spec;
    if (const auto* task = std::get_if<TaskPtr>(&change.state); task != nullptr && *task) spec = view.spec_of(**task);
    folded->changes.push_back({std::move(change), std::move(spec)});
  }
  return folded;
}

}  // namespace skein
