// Reads small files as the tasks of a service of the old engine have them: from a container of that engine, else from
// the service's configs. Errors: why they are not available.
#pragma once
#include "tools/skein/client/engine_client.h"
#include "tools/skein/migrate/engine_listing.h"
#include "tools/skein/migrate/traefik_files.h"

namespace skein::cli {

// As ReadTaskFiles.
Result<FileContents> read_task_files(EngineClient& engine, const EngineListing& from, const Json& service,
                                     const std::string& path);

}  // namespace skein::cli
