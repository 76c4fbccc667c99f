// The services whose output or requests a reader means: a name stands for all services that have had it, because a
// service that is removed and comes back, as by a revert, has a new id. Threads: any; blocks.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"

namespace skein {

struct ServiceLineage {
  std::map<std::string, std::string> names;  // by id
  // For access rules: of each name the service that exists, or else the last one as it was before its removal.
  std::vector<ServicePtr> newest;

  std::vector<std::string> ids() const;
};

// As it is, or as it was before its removal; null: the log does not have it any more.
Result<ServicePtr> service_as_last_seen(Gateway& gateway, const std::string& id, const std::function<bool()>& gone);

// An id stands for that service alone. Refused: as View::find_service().
Result<ServiceLineage> lineage_of_service(Gateway& gateway, const std::string& typed,
                                          const std::function<bool()>& gone);
// Refused: not_found.
Result<ServiceLineage> lineage_of_stack(Gateway& gateway, const std::string& stack, const std::function<bool()>& gone);

}  // namespace skein
