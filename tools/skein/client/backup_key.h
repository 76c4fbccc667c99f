// The key that seals backup files: a line of text in a file of the user who types the command.
//
// It is not in the cluster, which is lost when a backup is needed, and not beside the backup, which is copied to other
// places. One key serves all backups, so that it is saved once. Errors name the file, never its content. Any thread.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// $XDG_CONFIG_HOME/skein/backup.key, or that in ~/.config. Refused: the user has no home folder.
Result<std::string> default_backup_key_file(const Terminal& console);

// not_found: there is no such file.
Result<std::string> read_backup_key(const std::string& path);
// Writes a random key to a new file, with mode 0600, and flushes it.
Result<std::string> create_backup_key(const std::string& path);

}  // namespace skein::cli
