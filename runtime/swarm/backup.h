// Backup: all that makes a manager one, in a file: log, keys, identity.
//
// A tar of <data-root>/swarm, mode 0600, as of one moment; the manager goes on writing meanwhile. With a key, the tar
// is sealed while it is written (runtime/volumes/backup/sealed_file.h). The tar opens the whole swarm to whoever has
// it, unless the swarm is auto-locked: then it is as locked as the manager was.
// A restored manager knows nothing of what came after and would vote twice, so it may only go on alone, as the only
// manager of its log (actors/manager/restored_manager.h).
// Threads: any. Errors: fault or already_exists, naming the file; nothing half written is left under its name.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"
#include "events/store/journaled_log.h"
#include "runtime/api/node_control.h"

namespace skein {

using BackupFolderStep = std::function<Result<void>(const std::string& folder)>;

// `swarm_dir` needs room for a copy of the log, too. Refused: `file` exists. `check` gets the files that were packed;
// if it refuses them, `file` stays.
Result<void> write_backup(const std::string& swarm_dir, JournaledLog& log, const BackupFile& file,
                          const BackupFolderStep& check = {});

// Refused: `swarm_dir` exists, or `file` is no whole backup; forbidden: it is sealed, and not with this key.
// `prepare` may change the unpacked folder, or refuse it, before it becomes `swarm_dir`: a crash must not leave a plain
// copy of a manager there.
Result<void> unpack_backup(const BackupFile& file, const std::string& swarm_dir, const BackupFolderStep& prepare = {});

// Removes the temporary folders of an interrupted backup or restore, which contain keys. REQUIRES that none is running.
void discard_backup_folders(const std::string& swarm_dir);

}  // namespace skein
