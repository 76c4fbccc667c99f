#include "events/store/log_loss.h"

#include <filesystem>
#include <string>

#include "events/base/files.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

std::string number(LogIndex index) { return std::to_string(index.value()); }

// `usable`: this log can still be used if no other manager has a more complete one.
Refusal lost(const LmdbLog::Options& options, const std::string& what, bool usable) {
  const std::string folder = fs::path{options.directory}.parent_path().string();
  const std::string& position = options.position_file;
  std::string text = "the event log in " + options.directory + " " + what + ". Restore the newest files; or remove " +
                     folder + (position.empty() ? "" : " and " + position) +
                     ", start skeind, and join the swarm again or restore a backup";
  if (usable && !position.empty())
    text += "; or, only if all other managers are lost, remove " + position +
            " only, start skeind, and run \"docker swarm init --force-new-cluster\": the missing records stay lost";
  return {Errc::fault, text};
}

bool has_content(const fs::path& file) {
  std::error_code missing;
  return fs::file_size(file, missing) > 0 && !missing;
}

Result<void> check_position(const EventLog& log, const LmdbLog::Options& options, const LogPosition& had) {
  if (had.index > log.last())
    return lost(options,
                "ends at record " + number(log.last()) + ", but had record " + number(had.index) +
                    ": its end was lost, or it was replaced by an older copy",
                true);
  if (had.index <= log.base().index) return {};  // removed since, or a snapshot replaced it
  const auto there = log.read(had.index, {1, 1});
  if (!there) return there.refusal();
  if (!there->empty() && there->front()->digest() == had.digest) return {};
  return lost(options,
              "has a different record " + number(had.index) + " than before: it was replaced by a copy of another log",
              true);
}

}  // namespace

Result<void> check_log_is_there(const LmdbLog::Options& options, const std::optional<KnownPosition>& known) {
  const fs::path folder{options.directory};
  if (known && known->owner != options.owner)
    return lost(options,
                "belongs to node and cluster " + options.owner + ", but the log used here last belongs to " +
                    known->owner + ": it was replaced by an older copy",
                true);
  if (has_content(folder / "data.mdb")) return {};
  // data.mdb is created before the other files, so if any of them exists, it was there.
  const bool was_there = known || path_exists(folder / "payload.keys") || path_exists(folder / "journal");
  if (!was_there) return {};
  return lost(options, path_exists(folder) ? "is lost: its file data.mdb is missing" : "is lost: the folder is missing",
              false);
}

Result<void> check_log_is_whole(const EventLog& log, const LmdbLog::Options& options,
                                const std::optional<KnownPosition>& known) {
  const HardState now = log.hard_state();
  if (now.commit > log.last())
    return lost(options,
                "ends at record " + number(log.last()) + ", but records up to " + number(now.commit) +
                    " were committed: its end was lost",
                true);
  if (!known) return {};
  if (Result<void> reaches = check_position(log, options, known->last); !reaches) return reaches;
  const HardState& had = known->hard_state;
  const bool forgot_vote = now.term == had.term && !had.voted_for.empty() && now.voted_for != had.voted_for;
  if (now.term < had.term || forgot_vote)
    return lost(options,
                "is older than expected: its last term is " + std::to_string(now.term.value()) +
                    ", but this manager voted in term " + std::to_string(had.term.value()),
                true);
  return {};
}

}  // namespace skein
