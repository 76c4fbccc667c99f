#include "runtime/volumes/local/rsync_programs.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>
#include <vector>

#include "events/base/files.h"

namespace skein {
namespace {

constexpr int kRsyncPartial = 23, kRsyncVanished = 24;

// Joins rsync to descriptor 3, and ends when the receiver has. A command in the background gets no standard input.
constexpr const char* kRsyncRelay = "--rsh=/bin/sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3' relay";

bool has_rsync_finished(int code) { return code == 0 || code == kRsyncPartial || code == kRsyncVanished; }

// Whether all errors are about files that were deleted, replaced or truncated while they were read. The next pass
// copies those again, because their inode has changed.
bool are_errors_of_changes(const std::string& errors) {
  constexpr std::array<std::string_view, 5> kEndings{" (2)", " (20)", " (21)", " (40)", " (61)"};
  std::istringstream lines{errors};
  for (std::string line; std::getline(lines, line);) {
    const bool is_of_change = line.starts_with("rsync: [sender] ") &&
                              std::ranges::any_of(kEndings, [&](std::string_view end) { return line.ends_with(end); });
    if (line.starts_with("rsync: ") && !is_of_change) return false;
  }
  return true;
}

// Whether the receiver only repeats that the sender could not read files. The sender knows whether that matters.
bool are_errors_of_sender(const std::string& errors) {
  std::istringstream lines{errors};
  for (std::string line; std::getline(lines, line);) {
    const bool is_summary = line.starts_with("rsync error: ") || line.starts_with("rsync warning: ");
    if (!is_summary && line.find(" failed verification -- update ") == std::string::npos) return false;
  }
  return true;
}

}  // namespace

Result<std::string> find_rsync(const std::string& name, const std::string& side, const std::string& hostname) {
  if (std::string path = find_program(name); !path.empty()) return path;
  return Refusal{Errc::failed_precondition,
                 "rsync is missing on the " + side + " node " + hostname + ": install the package rsync there"};
}

// A backslash escapes only in a pattern that has a wildcard.
std::string rsync_pattern(const std::string& path) {
  const bool has_wildcard = path.find_first_of("*?[") != std::string::npos;
  std::string pattern = "/";
  for (const char c : path) {
    if (has_wildcard && std::string_view{"*?[\\"}.contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern + '\0';
}

TransferProgram rsync_sender(const std::string& rsync, const RsyncRun& run) {
  TransferProgram program;
  program.joined = TransferProgram::Joined::descriptor_3;
  std::vector<std::string>& argv = program.process.argv;
  // The second X includes the attributes that rsync itself uses, which a volume with backups has.
  argv = {rsync, "-aHAXXS", "--numeric-ids", "--modify-window=-1", "--force", "--blocking-io", kRsyncRelay};
  if (run.ignores_times) argv.emplace_back("--ignore-times");
  if (run.list_fd >= 0)
    argv.insert(argv.end(), {"--files-from=-", "--from0", "--ignore-missing-args"});
  else
    argv.emplace_back("--delete");
  if (run.excluded_fd >= 0) argv.insert(argv.end(), {"--from0", "--exclude-from=-"});
  argv.insert(argv.end(), {run.folder + "/", "peer::volume/"});
  program.process.in_fd = std::max(run.list_fd, run.excluded_fd);
  // It may exit with 0 after an error of the receiver, which either end may print.
  program.has_succeeded = [is_in_use = run.is_in_use](int code, const std::string& errors) {
    return is_in_use ? has_rsync_finished(code) && are_errors_of_changes(errors) : code == 0 && errors.empty();
  };
  return program;
}

Result<TransferProgram> rsync_receiver(const std::string& rsync, const std::string& folder, const std::string& config) {
  if (folder.find_first_of("%\n") != std::string::npos)
    return invalid("rsync cannot receive into a data root with a percent sign or a line break in its path");
  const std::string text =
      "log file = /dev/null\nreverse lookup = no\nforward lookup = no\n[volume]\npath = " + folder +
      "\nuse chroot = yes\nread only = no\nwrite only = yes\nmunge symlinks = no\nnumeric ids = yes\nuid = 0\ngid = "
      "0\n";
  if (auto written = replace_file(config, text, Flush::none); !written) return written.refusal();
  TransferProgram program;
  program.process.argv = {rsync, "--server", "--daemon", "--config=" + config, "."};
  program.has_succeeded = [](int code, const std::string& errors) {
    return has_rsync_finished(code) && are_errors_of_sender(errors);
  };
  return program;
}

}  // namespace skein
