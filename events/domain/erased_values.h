// How erased values look in a spec and in a task (docs/dev/design/erasure.md).
//
// `skein log erase` destroys all values of a spec (values.h), or none. In a View, live or of the past, each of them is
// then the word "erased" ("DB_PASSWORD=erased"), and ServiceSpec.erased_by is the index of the record that ordered it.
// Such a spec cannot become the current one again. Pure; any thread.
#pragma once
#include <cstdint>
#include <optional>

#include "events/base/result.h"
#include "events/domain/values.h"
#include "events/proto/record.pb.h"
#include "events/proto/types.pb.h"

namespace skein {

inline bool has_erased_values(const ServiceSpec& spec) { return spec.erased_by() != 0; }
// Refused (failed_precondition), naming the service and the erasure, if `spec` has erased values.
Result<void> check_not_erased(const ServiceSpec& spec);

inline ValueEdition edition_of(const Record& record) { return ValueEdition{record.hidden().edition()}; }
// A record that was erased is read in its public form: "DB_PASSWORD=hidden:3f9a1c0e7b2d4e55".
inline bool is_erased(const Record& record) { return record.hidden().erased_by() != 0; }
// It has a public form, and can lose its values without taking those of another object with it.
bool can_be_erased(const Record& record);
// An erased record with its specs and errors as a View has them; nothing for any other record.
std::optional<Record> with_erased_specs(const Record& record);

// Of several erasures, the first counts. Both return whether something has changed.
bool erase_values(ServiceSpec& spec, std::uint64_t by, ValueEdition edition = ValueEdition::by_field);
bool erase_error(TaskStatus& status);
inline bool has_erased_error(const TaskStatus& status) {
  return status.error_is_erasable() && status.error() == kErasedValue;
}

}  // namespace skein
