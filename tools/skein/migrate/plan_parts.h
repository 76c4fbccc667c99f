// Plans the steps of a migration for each kind of object (migration_plan.h). Pure.
#pragma once
#include <vector>

#include "tools/skein/migrate/engine_listing.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/migration_step.h"

namespace skein::cli {

using MigrationSteps = std::vector<MigrationStep>;

struct BothEngines {
  const EngineListing &from, &to;
};

// Objects of a node. The body of an image's step has Id, Here (its id on this engine, if any), Tags and Digests.
void plan_images(const BothEngines& engines, MigrationSteps& into);
void plan_volumes(const BothEngines& engines, MigrationSteps& into);
void plan_containers(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& into);
// For networks of the node and of the swarm.
void plan_networks(const BothEngines& engines, MigrationSteps& into);
// Objects of the swarm.
void plan_node_labels(const BothEngines& engines, MigrationSteps& into);
void plan_files(const BothEngines& engines, ObjectKind kind, MigrationSteps& into);  // secrets or configs
void plan_services(const BothEngines& engines, bool start, MigrationSteps& into);
// After plan_services().
void plan_routes(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& into);
// After plan_volumes() and plan_services(). Sets `lacks_data`, and refuses volumes that are outdated.
void plan_service_data(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& steps);
// For the chosen steps. `uncopied`: the volumes whose content is not here, and that are not chosen.
void refuse_without_data(const std::set<std::string>& uncopied, const MigrationChoice& choice, MigrationSteps& steps);

// The object with this name; nullptr: none.
const Json* find_named(const std::vector<Json>& list, const std::string& name, const char* key = "Name");

}  // namespace skein::cli
