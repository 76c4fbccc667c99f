// RehearsedCommand: the command that `skein rehearse` runs: its arguments and environment, with a prompt for a shell.
//
// Start-up files for the shell are written to the rehearsal's own folder. Threads: one.
#pragma once
#include <sys/types.h>

#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

// In the environment of every rehearsed command: identifies the socket of the copy (rehearsal_space.h).
inline constexpr const char* kRehearsalVariable = "SKEIN_REHEARSAL";

struct RehearsedCluster {
  std::string socket;    // the path that commands use
  std::string identity;  // of the copy's socket
};

struct RehearsedCommand {
  std::vector<std::string> words;
  std::vector<std::string> environment;

  // The environment is that of this process, with docker and skein directed to the copy.
  static RehearsedCommand of(std::vector<std::string> words, const RehearsedCluster& cluster);
  // `shell` with "(rehearsal)" before its prompt. `folder`: where its start-up files are written.
  static RehearsedCommand interactive(const std::string& shell, const RehearsedCluster& cluster,
                                      const std::string& folder);

  bool is_client() const;  // docker or skein
  // not_found: no such program. `inherited`: a descriptor that stays open in it.
  Result<pid_t> start(int inherited) const;
};

// While a command runs, only the command gets Ctrl-C, and signals that would end this process end the command.
class ChildSignals {
 public:
  explicit ChildSignals(pid_t child);
  ~ChildSignals();
  ChildSignals(const ChildSignals&) = delete;
  ChildSignals& operator=(const ChildSignals&) = delete;
};

// The daemon that the flags of a docker command name, as typed ("tcp://x", "--context y"); empty: none.
std::string daemon_named_by(const std::vector<std::string>& words);

}  // namespace skein::cli
