#include "runtime/containers/pause_causes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::array kPauseCauses{PauseCause::user, PauseCause::commit, PauseCause::volume, PauseCause::backup};
constexpr std::array kPauseFiles{"/paused-by-user", "/paused-for-commit", "/paused-for-volume", "/paused-for-backup"};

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

}  // namespace skein
