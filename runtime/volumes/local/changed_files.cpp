#include "runtime/volumes/local/changed_files.h"

#include <fcntl.h>
#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "events/base/files.h"
#include "runtime/system/system_ports.h"

namespace skein {
namespace {

constexpr std::int64_t kClockStepNs = 500'000'000;

bool has_clock_stepped(const PassStart& earlier, const PassStart& later) {
  return std::abs((later.wall_ns - earlier.wall_ns) - (later.steady_ns - earlier.steady_ns)) > kClockStepNs;
}

constexpr off_t kSkippedHolesBytesMin = off_t{1} << 20;

// Skipping the holes sends all data of a file. In later passes, rsync's differences may be less.
bool is_worth_skipping_holes(const struct stat& file, bool is_first_pass) {
  const off_t data = file.st_blocks * S_BLKSIZE;
  return file.st_size - data >= std::max(kSkippedHolesBytesMin, is_first_pass ? 0 : 3 * data);
}

bool is_known_folder(const PassStart& previous, const std::string& path, ino_t inode) {
  const auto found = previous.folders.find(path);
  return found != previous.folders.end() && found->second == inode;
}

}  // namespace

Result<ChangedFiles> find_changed_files(const std::string& folder, const PassStart* previous,
                                        std::chrono::nanoseconds margin, const Gate& gate) {
  ChangedFiles found;
  found.start.wall_ns = SystemClock{}.now().ns;
  found.start.steady_ns = SystemClock{}.steady_ns();
  if (auto flushed = flush_file_system(folder + "/_data"); !flushed) return flushed.refusal();
  if (previous != nullptr && has_clock_stepped(*previous, found.start)) previous = nullptr;
  found.is_all = previous == nullptr;
  std::string top = folder;
  const std::array<char*, 2> tops{top.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> walk{::fts_open(tops.data(), FTS_PHYSICAL | FTS_NOCHDIR, nullptr),
                                                 ::fts_close};
  const auto failed = [&](int error) {
    return Refusal{Errc::fault, "cannot read " + folder + ": " + std::strerror(error)};
  };
  if (!walk) return failed(errno);
  while (FTSENT* const entry = ::fts_read(walk.get())) {
    if (gate.is_closed()) return Refusal{Errc::unavailable, "this node is stopping"};
    const int kind = entry->fts_info;
    const bool is_unread = kind == FTS_DNR || kind == FTS_ERR || kind == FTS_NS;
    if (is_unread && entry->fts_errno != ENOENT && entry->fts_errno != ENOTDIR) return failed(entry->fts_errno);
    if (kind != FTS_D && kind != FTS_F) continue;
    const struct stat& file = *entry->fts_statp;
    const std::string path = entry->fts_level == FTS_ROOTLEVEL ? "" : entry->fts_path + folder.size() + 1;
    const bool is_new = previous == nullptr || entry->fts_parent->fts_number != 0;  // the mark of a folder that is new
    if (kind == FTS_D) {
      entry->fts_number = is_new || !is_known_folder(*previous, path, file.st_ino) ? 1 : 0;
      found.start.folders[path] = file.st_ino;
    } else if (is_new ||
               file.st_ctim.tv_sec * 1'000'000'000 + file.st_ctim.tv_nsec >= previous->wall_ns - margin.count()) {
      if (!found.is_all) found.list.append(path).push_back('\0');
      if (is_worth_skipping_holes(file, found.is_all)) found.sparse.push_back(path);
      found.bytes += static_cast<std::uint64_t>(std::min(file.st_size, file.st_blocks * S_BLKSIZE));
    }
  }
  if (errno != 0) return failed(errno);
  return found;
}

}  // namespace skein
