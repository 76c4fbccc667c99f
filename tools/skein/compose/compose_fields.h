// The fields of a compose file and their kinds, in one table for checking them (compose_types.h), reading them
// (compose_normal.h) and merging files (compose_merge.h). Sources: docker/cli cli/compose/types/types.go; the Compose
// Specification.
#pragma once
#include <span>

namespace skein::cli {

enum class FieldKind : unsigned char {
  text,            // omitted if empty; likewise a flag if false and a number if 0
  flag,            //
  number,          //
  given_flag,      // kept, even if false; when merging, false does not replace true
  given_number,    // kept, even if 0; when merging, 0 replaces another value
  duration,        // omitted if 0
  given_duration,  // kept, even if 0; when merging, 0 does not replace another value
  texts,           // a list or a single text; lists are joined when merging
  words,           // a command line, split like in a shell; the later one replaces the other
  check,           // for health checks: a list, or a command line for a shell
  pairs,           // "a=b" or a map; a missing value is ""
  environment,     // the same; a missing value is null
  hosts,           // "name:address"
  size,            // bytes, as text
  external,        // true, or {name: ...}
  object,          // omitted if it has no fields
  given_object,    // kept, even if it has no fields
  objects,         // a list
  ports,           // merged by published port
  volumes,         // merged by target
  files,           // secrets and configs: merged by source
  networks,
  ulimits,
  bytes,         // a size, as a number
  env_files,     // a list of paths, or of objects with one
  dependencies,  // a list of services, or a map with their conditions
  any,           // it has no effect on a service, or is checked where it is used
};

struct Field {
  const char* name;
  FieldKind kind;
  std::span<const Field> fields{};  // of an object
};

std::span<const Field> service_fields();
std::span<const Field> long_form_fields(FieldKind kind);  // of an entry of a field of this kind; may be empty

struct ComposeSection {
  const char* name;  // "services"
  std::span<const Field> fields;
};
std::span<const ComposeSection> compose_sections();

}  // namespace skein::cli
