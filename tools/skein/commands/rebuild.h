// `skein restore --repository` (docs/user/repository.md). Returns the exit status.
#pragma once
#include <functional>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

struct RepositoryRestore {
  std::string repository;  // a file like the secret of backup.secret
  std::string backup;      // restic's id; empty: the newest
  bool with_data = false, keep_nodes = false;
};
// Fetches the manager's backup, loads its images, and passes it to `restore_file`. With data, it then orders the
// restore of the volumes, and removes the other nodes.
int restore_from_repository(Session& session, const RepositoryRestore& flags,
                            const std::function<int(const std::string& file)>& restore_file);

}  // namespace skein::cli
