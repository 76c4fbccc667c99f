#include "runtime/control/principals.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace skein {

std::optional<int> Principals::admit(int fd, const Principal& principal) {
  const auto found = std::ranges::find(known_, principal);
  const Principal* const known = found != known_.end() ? &*found : &known_.emplace_back(principal);
  const std::shared_ptr<const ByDescriptor> before = by_fd_.get();
  while (true) {
    const auto number = static_cast<std::size_t>(fd);
    const Principal* const owner = number < before->size() ? (*before)[number] : nullptr;
    if (owner == known) return fd;
    if (owner == nullptr) {
      ByDescriptor after = *before;
      after.resize(std::max(after.size(), number + 1));
      after[number] = known;
      by_fd_.set(std::move(after));
      return fd;
    }
    const int moved = ::fcntl(fd, F_DUPFD_CLOEXEC, fd + 1);
    ::close(fd);
    if (moved < 0) return std::nullopt;
    fd = moved;
  }
}

std::optional<Principal> Principals::of(const std::string& peer) const {
  constexpr std::string_view kPrefix = "fd:";
  if (!peer.starts_with(kPrefix)) return std::nullopt;
  const std::shared_ptr<const ByDescriptor> by_fd = by_fd_.get();
  std::size_t number = by_fd->size();
  std::from_chars(peer.data() + kPrefix.size(), peer.data() + peer.size(), number);
  if (number >= by_fd->size() || (*by_fd)[number] == nullptr) return std::nullopt;
  return *(*by_fd)[number];
}

}  // namespace skein
