// The two ends of a copy by rsync. Source: rsync(1), rsyncd.conf(5). Any thread.
#pragma once
#include <string>

#include "events/base/result.h"
#include "runtime/volumes/peers/transfer_program.h"

namespace skein {

// Its path. Refused: it is not installed on this node, which is `hostname` and has the given `side` in the move.
Result<std::string> find_rsync(const std::string& name, const std::string& side, const std::string& hostname);

struct RsyncRun {
  std::string folder;
  bool ignores_times = false;  // compares the content of files with equal size and time too
  int list_fd = -1;            // only the files that this lists, and nothing is deleted; -1: all
  bool is_in_use = false;      // files may change or vanish meanwhile
  int excluded_fd = -1;        // patterns of files that are left alone; not with `list_fd`
};
// For `excluded_fd`: it matches only this path, and has its end.
std::string rsync_pattern(const std::string& path);
TransferProgram rsync_sender(const std::string& rsync, const RsyncRun& run);

// Writes the configuration to `config`. The program has its root in `folder`, and lets the caller only write.
Result<TransferProgram> rsync_receiver(const std::string& rsync, const std::string& folder, const std::string& config);

}  // namespace skein
