#include "events/domain/erased_values.h"

#include <string>

namespace skein {

Result<void> check_not_erased(const ServiceSpec& spec) {
  if (!has_erased_values(spec)) return {};
  return Refusal{Errc::failed_precondition, "the values of this spec of service " + spec.name() +
                                                " were erased (record " + std::to_string(spec.erased_by()) +
                                                "), so it cannot run again; set the wanted values by an update"};
}

// Accesses come in batches of one caller, and belong to no object.
bool can_be_erased(const Record& record) {
  const std::string* object = nullptr;
  for (const Event& event : record.events()) {
    if (event.has_access_logged() || count_values(event, edition_of(record)) == 0) continue;
    if (object != nullptr && *object != event.id()) return false;
    object = &event.id();
  }
  return record.has_hidden() && count_values(record, edition_of(record)) > 0;
}

bool erase_values(ServiceSpec& spec, std::uint64_t by, ValueEdition edition) {
  if (has_erased_values(spec) && spec.erased_by() <= by) return false;
  spec.set_erased_by(by);
  const auto erase = [](const ValueLocation& place) {
    place.text.replace(place.from, std::string::npos, kErasedValue);
  };
  visit_values(spec, erase, edition);
  return true;
}

bool erase_error(TaskStatus& status) {
  if (!status.error_is_erasable() || has_erased_error(status)) return false;
  status.set_error(std::string{kErasedValue});
  return true;
}

std::optional<Record> with_erased_specs(const Record& record) {
  if (!is_erased(record)) return std::nullopt;
  Record erased = record;
  const auto erase = [&record](ServiceSpec& spec) {
    erase_values(spec, record.hidden().erased_by(), edition_of(record));
  };
  for (Event& event : *erased.mutable_events()) {
    if (event.has_service_created()) erase(*event.mutable_service_created()->mutable_spec());
    if (event.has_service_updated()) erase(*event.mutable_service_updated()->mutable_spec());
    if (event.task_observed().has_status()) erase_error(*event.mutable_task_observed()->mutable_status());
  }
  return erased;
}

}  // namespace skein
