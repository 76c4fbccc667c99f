// Checks a file against the keys and types of the Compose Specification (compose_fields.h). It converts text where a
// number or a boolean is expected, and removes keys without a value.
//
// Pure. Errors: invalid, worded like those of compose_schema.h.
#pragma once
#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"

namespace skein::cli {

Result<void> check_types(YamlValue& document);

}  // namespace skein::cli
