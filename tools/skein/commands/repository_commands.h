// The parts of `skein backup` and `skein restore` that concern a repository (docs/user/repository.md).
#pragma once
#include <functional>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

int back_up_now(Session& session);         // waits for the end of the run
int show_backup_status(Session& session);  // kFailed if a backup has failed or is overdue

struct RepositoryRestore {
  std::string repository;  // the file with restic's variables
  std::string backup;      // restic's id; empty: the newest
  bool with_data = false;
};

// `restore_file` makes this node a manager from a file, and returns the exit code.
int restore_from_repository(Session& session, const RepositoryRestore& flags,
                            const std::function<int(const std::string& file)>& restore_file);

}  // namespace skein::cli
