// Makes this node the owner of a migrated service's volumes that exist here. Otherwise its first task could start on
// any node, with an empty volume. Errors: those of the daemon.
#pragma once
#include <set>
#include <string>

#include "tools/skein/migrate/migration_step.h"
#include "tools/skein/session.h"

namespace skein::cli {

// Call before the service is created. A volume that has an owner keeps it, unless it is among the `copied` ones.
Result<void> become_owner_of_volumes(Session& session, const MigrationStep& service,
                                     const std::set<std::string>& copied);

}  // namespace skein::cli
