// `log verify` and `log replay` on an archive (docs/user/log-size.md). Both return the exit code.
#pragma once
#include <string>
#include <vector>

#include "events/store/archive/archived_log.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct ArchiveEvidence {
  std::vector<std::string> head_files;
  std::string claim_file;  // connects the archive with heads that are newer than its end; empty: none
};

// Fails for damage, for a gap, and if heads were given and the archive contradicts one or can be compared with none.
int verify_archive(Session& session, const ArchivedLog& archive, const ArchiveEvidence& evidence);
int show_archive_replay(Session& session, const ArchivedLog& archive);

}  // namespace skein::cli
