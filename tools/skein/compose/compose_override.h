// Merges compose files, and a service with the one that it extends, by the Compose Specification. Pure.
//
// Maps are merged by key, and lists are joined without repeats. Commands and health tests are replaced. Volumes,
// secrets and configs are merged by target.
#pragma once
#include <span>
#include <vector>

#include "tools/skein/compose/compose_fields.h"
#include "tools/skein/compose/compose_yaml.h"

namespace skein::cli {

// All values are in the form of compose_normal.h. `into` may be null.
void override_fields(std::span<const Field> fields, const YamlValue& from, YamlValue& into);
void override_document(const YamlValue& from, YamlValue& into);

// For the tags !reset and !override: erases the values at `replaced` that are below `prefix`, which is where `from` is.
void erase_replaced(const std::vector<YamlPath>& replaced, const YamlPath& prefix, YamlValue& from);

}  // namespace skein::cli
