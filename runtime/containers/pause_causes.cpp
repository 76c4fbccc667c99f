#include "runtime/containers/pause_causes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

constexpr std::array kPauseCauses{PauseCause::user, PauseCause::commit, PauseCause::volume, PauseCause::backup};
constexpr std::array kPauseFiles{"/paused-by-user", "/paused-for-commit", "/paused-for-volume", "/paused-for-backup"};

constexpr const char* kPauseGuardScript = R"(
timeout "$1" cat
rm "$2" || exit
for other in "${2%/*}"/paused-*; do [ ! -e "$other" ] || exit; done
echo "$4" >"$3")";

}  // namespace

std::string PauseCauses::path_of(PauseCause cause) const {
  return folder_ + kPauseFiles.at(static_cast<std::size_t>(cause));
}

void PauseCauses::add(PauseCause cause) const {
  const UniqueFd created{::open(path_of(cause).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
}

void PauseCauses::remove(PauseCause cause) const { ::unlink(path_of(cause).c_str()); }

void PauseCauses::clear() const {
  for (const PauseCause cause : kPauseCauses) remove(cause);
}

bool PauseCauses::has(PauseCause cause) const { return ::access(path_of(cause).c_str(), F_OK) == 0; }

bool PauseCauses::is_empty() const {
  return std::ranges::none_of(kPauseCauses, [this](PauseCause cause) { return has(cause); });
}

Result<UniqueFd> PauseCauses::guard(PauseCause cause, std::chrono::seconds limit, const std::string& file,
                                    const std::string& word) const {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Refusal{Errc::fault, "cannot create a pipe"};
  const UniqueFd watched{ends[0]};
  UniqueFd held{ends[1]};
  ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", kPauseGuardScript, "skein-pause", std::to_string(limit.count()), path_of(cause),
               file,      word};
  spec.in_fd = watched.get();
  spec.outlives = true;
  if (const Result<pid_t> started = spawn_detached(spec); !started) return started.refusal();
  return held;
}

}  // namespace skein
