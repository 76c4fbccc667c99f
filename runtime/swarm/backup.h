// Backup: all that makes a manager one, in a file: log, keys, identity.
//
// A tar of <data-root>/swarm, mode 0600, as of one moment; the manager goes on writing meanwhile. The file opens the
// whole swarm to whoever has it, unless the swarm is auto-locked: then it is as locked as the manager was.
// A restored manager knows nothing of what came after and would vote twice, so it may only go on alone, as the only
// manager of its log (actors/manager/restored_manager.h).
// Threads: any. Errors: fault or already_exists, naming the file; nothing half written is left under its name.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"
#include "events/store/journaled_log.h"

namespace skein {

// `swarm_dir` needs room for a copy of the log, too. Refused: `file` exists.
Result<void> write_backup(const std::string& swarm_dir, JournaledLog& log, const std::string& file);

// Refused: `swarm_dir` exists, or `file` is no whole backup. `prepare` may change the unpacked folder, or refuse it,
// before it becomes `swarm_dir`: a crash must not leave a plain copy of a manager there.
using PrepareBackup = std::function<Result<void>(const std::string& folder)>;
Result<void> unpack_backup(const std::string& file, const std::string& swarm_dir, const PrepareBackup& prepare = {});

}  // namespace skein
