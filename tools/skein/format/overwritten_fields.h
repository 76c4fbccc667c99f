// Finds the parts of a change of a service that later changes have overwritten. Pure.
#pragma once
#include "events/domain/spec/spec_changes.h"

namespace skein::cli {

// The differences between `asked` and `now` in fields that `asked` has changed. `before` is null for a new service;
// then the fields of its tasks count. Forced updates, credentials and new contents of secrets and configs do not.
FieldChanges overwritten_fields(const ServiceSpec* before, const ServiceSpec& asked, const ServiceSpec& now);

}  // namespace skein::cli
