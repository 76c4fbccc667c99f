// A ChangeReport as JSON, for `skein diff`, `service history`, plans and the console (docs/user/changes.md).
// Pure; any thread.
#pragma once
#include <cstdint>
#include <map>

#include "events/proto/changes.pb.h"
#include "runtime/api/json/json_out.h"

namespace skein {

using ChangeAuthors = std::map<std::uint64_t, const ChangeAuthor*>;  // by index
ChangeAuthors authors_in(const ChangeReport& report);                // refers to `report`

const char* how_word(ObjectChange::How how);  // "changed", "created" ...

Json object_change_to_json(const ObjectChange& object, const ChangeAuthors& authors);
Json changes_to_json(const ChangeReport& report);

}  // namespace skein
