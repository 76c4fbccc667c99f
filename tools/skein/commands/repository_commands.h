// The parts of `skein backup` that concern a repository (docs/user/repository.md), and what `skein restore` shares with
// them.
#pragma once
#include <cstdint>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// These two return the exit status.
int back_up_now(Session& session);
int show_backup_status(Session& session);
void name_what_a_file_lacks(Session& session);  // the volumes and images that only a repository gets

std::string backup_time_text(std::int64_t ns);
// These three wait for a minute at most while the cluster has no leader.
Result<control::Answer> ask_for_backup(Session& session, control::Kind kind);
Result<control::Answer> ask_for_all_data(Session& session);  // the cluster with its homes, volumes and services
Result<Outcome> submit_for_backup(Session& session, const Command& command);

}  // namespace skein::cli
