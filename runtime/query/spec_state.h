// SpecState: the objects that have a spec, at one index: all but tasks. compare_states() lists those that differ.
//
// Objects with unique names are matched by name, so one that was removed and created again is RECREATED, with the
// fields that differ. Nodes and the cluster are matched by id. Pure; any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/domain/spec/spec_changes.h"
#include "events/views/view.h"

namespace skein {

inline constexpr int kChangedRecordsMax = 10'000;  // in a ChangedFieldsRequest

struct SpecState {
  LogIndex index;
  WallTime time;
  std::vector<Object> objects;
  std::map<std::string, ImageRun> last_images = {};  // by service id: the newest under its spec's name, without a pin
};
SpecState spec_state_of(const View& view);  // shares the objects

bool may_change_spec(int event_type);  // Event::body_case()
std::vector<int> spec_event_types(Aggregate kind);

// For CompareOptions.hide. `value_key` as value_key() gives it (runtime/api/reader_gateway.h): nullopt hides nothing.
std::function<void(google::protobuf::Message&)> hiding(const std::optional<std::string>& value_key);

// One of them may be empty: then the object was created or removed, and there are no fields.
ObjectChange compare_objects(const Object& before, const Object& after, const CompareOptions& options);
// The fields of a new service that are not at their defaults.
FieldChanges initial_fields(const ServiceSpec& spec, const CompareOptions& options);

struct ChangeScope {         // both empty: the whole cluster
  std::string stack = {};    // objects that have its label in one of the states
  std::string service = {};  // a name, or the beginning of an id
};
// A service also differs if its last task has started with another image under the same name.
// By kind, then by name; without the authors of specs. Refused: neither state has that stack or service (not_found);
// the beginning of the id is ambiguous (invalid).
Result<std::vector<ObjectChange>> compare_states(const SpecState& before, const SpecState& after,
                                                 const ChangeScope& scope, const std::optional<std::string>& value_key);

// False if nothing is listed but objects that were created again with the same spec.
bool has_differences(const ChangeReport& report);

}  // namespace skein
