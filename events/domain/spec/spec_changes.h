// Compares two specs field by field. The fields come from the protobuf descriptors, so a new field is compared without
// a change here; spec_fields.h has their names, keys and units.
//
// Defaults are filled in first. Lists are compared by their keys, and networks, secrets and configs by name, not by id.
// Fields of type bytes (contents, credentials) are never shown: the change only says "replaced". If one spec has
// erased values (events/domain/erased_values.h), the values of both count as equal.
//
// FieldChange.restarts is the answer of service_dirty.h for that field alone; for a job it is NONE. If tasks restart
// although no value differs (another order, a default written out), a change with OTHER_FORM says so. So an empty
// result means that the specs are equivalent and that no task restarts.
// Cost: n log n in the size of the specs. Pure: any thread.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "events/proto/changes.pb.h"
#include "events/proto/types.pb.h"

namespace skein {

using FieldChanges = std::vector<FieldChange>;

inline constexpr const char* kRegistryAuthField = "registry_auth";

struct CompareOptions {
  // The name of a network for its id; empty: unknown, and the id is used. It must know the networks of both specs.
  std::function<std::string(const std::string& id)> network_name = {};
  // Replaces the values that the reader may not see, and nothing else (runtime/query/spec_state.h). The real values
  // are compared, and the replaced ones are shown.
  std::function<void(google::protobuf::Message& spec)> hide = {};
};

// REQUIRES: both have the same type: ServiceSpec, NetworkSpec, FileSpec, NodeSpec or ClusterSpec.
// In the order of the fields in the messages, then of the keys.
FieldChanges compare_specs(const google::protobuf::Message& before, const google::protobuf::Message& after,
                           const CompareOptions& options = {});

FieldChange::Restarts restarts_of(const FieldChanges& changes);  // the highest

// "image: web:1 -> web:2", "env[MODE]: added: fast", "content: replaced". Has users' text.
std::string change_text(const FieldChange& change);
// "image, env[MODE], replicas"; after `names_max` names: " and 3 more". Has users' text.
std::string field_names(const FieldChanges& changes, std::size_t names_max = 8);

}  // namespace skein
