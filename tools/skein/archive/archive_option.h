// --archive DIR: runs a command that reads the cluster's past on an archive of the log, without a daemon.
//
// The archive is served on a temporary socket, as a daemon serves its log, so the commands need no code for it.
#pragma once
#include <optional>
#include <string>

#include "tools/skein/archive/archive_checks.h"
#include "tools/skein/session.h"

namespace skein::cli {

class ArchiveOption {
 public:
  // Call it when `app` has all its commands. This object must outlive the parsing.
  void add_to(CLI::App& app);
  // After the parsing: whether run() is to be called instead of the command's action.
  bool is_given() const { return folder_ || !evidence_.head_files.empty() || !evidence_.claim_file.empty(); }
  int run(const CLI::App& app, Session& session) const;

 private:
  void add_below(CLI::App& command, const std::string& words);

  std::optional<std::string> folder_;
  ArchiveEvidence evidence_;
};

}  // namespace skein::cli
