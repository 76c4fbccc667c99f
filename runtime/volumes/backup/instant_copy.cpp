#include "runtime/volumes/backup/instant_copy.h"

#include <fmt/format.h>
#include <fts.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "runtime/system/process.h"
#include "runtime/system/system_ports.h"
#include "runtime/volumes/local/changed_files.h"
#include "runtime/volumes/local/rsync_programs.h"

namespace skein {
namespace {

using CopyDeadline = std::optional<std::chrono::steady_clock::time_point>;

constexpr int kPausesMax = 3, kPassesBeforePauseMax = 4;
constexpr std::uint64_t kBytesForOnePause = std::uint64_t{64} << 20;
constexpr std::chrono::seconds kWriteTakesAtMost{5};  // a write sets the time of its file at its start
constexpr std::size_t kRsyncErrorBytesShown = 400;

Result<void> run_local_rsync(const InstantCopy& copy, const RsyncRun& run, CopyDeadline deadline, const Gate& gate) {
  TransferProgram program = rsync_sender(copy.rsync, run);
  program.process.argv.back() = copy.to + "/";
  const UniqueFd errors{::memfd_create("rsync-errors", MFD_CLOEXEC)};
  program.process.err_fd = errors.get();
  const Result<pid_t> pid = spawn(program.process);
  if (!pid) return pid.refusal();
  const auto is_late = [&] { return deadline && std::chrono::steady_clock::now() > *deadline; };
  const UniqueFd child = open_child(*pid);
  pollfd ended{child.get(), POLLIN, 0};
  bool has_ended = false;
  while (child && !has_ended && !gate.is_closed() && !is_late()) has_ended = ::poll(&ended, 1, 100) > 0;
  if (!has_ended) ::kill(-*pid, SIGKILL);
  const int code = wait_for(*pid);
  if (!has_ended && is_late())
    return Refusal{
        Errc::exhausted,
        fmt::format("its changed files cannot be copied within a pause of {} s; a volume of the driver skein "
                    "needs no pause",
                    copy.pause_limit.count())};
  ::lseek(errors.get(), 0, SEEK_SET);
  const std::string text = read_all(errors.get()).value_or("");
  if (has_ended && program.has_succeeded(code, text)) return {};
  return Refusal{Errc::fault, fmt::format("rsync has ended with status {}: {}", code,
                                          bounded_text(trimmed(text), kRsyncErrorBytesShown))};
}

// Copies the files whose inode has changed, whatever their size and time, and then all that differs. Returns the bytes
// of the former. A deadline means that the writers are paused.
Result<std::uint64_t> copy_changes(const InstantCopy& copy, std::optional<PassStart>& previous, CopyDeadline deadline,
                                   const Gate& gate) {
  Result<ChangedFiles> changed =
      find_changed_files(copy.from, previous ? &*previous : nullptr, kWriteTakesAtMost, gate);
  if (!changed) return changed.refusal();
  if (!changed->list.empty()) {
    const UniqueFd list{::memfd_create("files", MFD_CLOEXEC)};
    if (!list || !write_all(list.get(), changed->list) || ::lseek(list.get(), 0, SEEK_SET) != 0)
      return Refusal{Errc::fault, "cannot list the changed files"};
    if (auto done = run_local_rsync(copy, {copy.from, true, list.get(), true}, deadline, gate); !done)
      return done.refusal();
  }
  if (auto done = run_local_rsync(copy, {copy.from, changed->is_all, -1, true}, deadline, gate); !done)
    return done.refusal();
  previous = std::move(changed->start);
  return changed->bytes;
}

// Until little is left, or the rest does not shrink.
Result<void> catch_up(const InstantCopy& copy, std::optional<PassStart>& previous, const Gate& gate) {
  std::uint64_t before = UINT64_MAX;
  for (int pass = 0; pass < kPassesBeforePauseMax; ++pass) {
    const Result<std::uint64_t> bytes = copy_changes(copy, previous, std::nullopt, gate);
    if (!bytes) return bytes.refusal();
    if (*bytes <= kBytesForOnePause || *bytes > std::exchange(before, *bytes) / 2) break;
  }
  return flush_file_system(copy.to);  // or the pause would last for this flush
}

}  // namespace

ChangeMark ChangeMark::now() { return {SystemClock{}.now().ns, SystemClock{}.steady_ns()}; }

// A time that is later than the walk was set before the clock was put back. Deleting changes the time of the parent.
bool has_changed_since(const std::string& folder, ChangeMark mark, std::chrono::nanoseconds margin, const Gate& gate) {
  std::string top = folder;
  const std::array<char*, 2> tops{top.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> walk{::fts_open(tops.data(), FTS_PHYSICAL | FTS_NOCHDIR, nullptr),
                                                 ::fts_close};
  if (!walk) return true;
  while (const FTSENT* const entry = ::fts_read(walk.get())) {
    if (gate.is_closed() || entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR || entry->fts_info == FTS_NS)
      return true;
    const std::int64_t at_ns = entry->fts_statp->st_ctim.tv_sec * kSecondNs + entry->fts_statp->st_ctim.tv_nsec;
    if (at_ns > mark.wall_ns - margin.count() && at_ns <= ChangeMark::now().wall_ns) return true;
  }
  if (errno != 0) return true;
  const ChangeMark end = ChangeMark::now();
  return std::abs((end.wall_ns - mark.wall_ns) - (end.steady_ns - mark.steady_ns)) > kSecondNs / 2;
}

// The check after the last pass also finds a writer that was not paused, or was resumed.
Result<void> copy_at_one_instant(const InstantCopy& copy, const Gate& gate) {
  std::optional<PassStart> previous;
  for (int attempt = 0; attempt < kPausesMax; ++attempt) {
    if (Result<void> near = catch_up(copy, previous, gate); !near) return near;
    const CopyDeadline deadline = std::chrono::steady_clock::now() + copy.pause_limit;
    const std::shared_ptr<void> pause = copy.pause(copy.pause_limit);
    const ChangeMark paused = ChangeMark::now();
    if (const auto copied = copy_changes(copy, previous, deadline, gate); !copied) return copied.refusal();
    if (!has_changed_since(copy.from + "/_data", paused, {}, gate)) return {};
  }
  return Refusal{Errc::conflict,
                 "its files change although its containers are paused, so no copy is of one instant; another program "
                 "of its node writes to it"};
}

}  // namespace skein
