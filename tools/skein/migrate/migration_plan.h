// Plans a migration: compares the objects of another engine with those of this one, and decides what to take over.
// Pure.
//
// Objects here are not changed if they have the same name, except that a node gets labels that it lacks, and an empty
// volume its content. Images are compared by digest. Errors: invalid, for a name that the old engine does not have.
#pragma once
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/migrate/engine_listing.h"
#include "tools/skein/migrate/migration_step.h"
#include "tools/skein/migrate/traefik_setup.h"

namespace skein::cli {

struct MigrationChoice {
  std::set<ObjectKind> kinds;        // empty: all
  std::vector<std::string> names;    // with * and ?; also takes over what these need. Empty: all
  bool start = false;                // containers that are running there, and jobs
  bool keeps_traefik = false;        // its service and its labels stay as they are
  TraefikEntries traefik_entries{};  // as the user has stated them
  TraefikFilesByService traefik_files{};
  std::set<std::string> given_secrets{};                  // the user has named a file for them
  std::set<std::string> missing_paths{};                  // sources of bind mounts that this machine lacks
  std::set<std::pair<std::string, std::string>> homes{};  // volume and service, of those that have a node here
};

// Returns the steps in the order in which they must be carried out.
Result<std::vector<MigrationStep>> plan_migration(const EngineListing& from, const EngineListing& to,
                                                  const MigrationChoice& choice);

// Marks `step` as impossible if it needs an impossible step: it would start without its data, or with wrong data.
void hold_back_if_lacking(MigrationStep& step, const std::vector<MigrationStep>& steps);

// While a volume is copied, a container holds it whose volume::kUnfinishedLabel has its name. If such a container is
// left, the copy was interrupted. An empty volume with that label is a second marker, which survives a prune of
// containers. Its kCopiedIntoLabel is the CreatedAt of the unfinished volume, to tell that from a later one.
inline constexpr const char* kCopiedIntoLabel = "skein.migrate.volume-created";
// The length of the names that engines give to anonymous volumes.
inline constexpr std::size_t kAnonymousLength = 64;

}  // namespace skein::cli
