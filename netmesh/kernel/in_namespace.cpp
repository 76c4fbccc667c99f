#include "netmesh/kernel/in_namespace.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "events/base/unique_fd.h"

namespace skein::mesh {
namespace {

constexpr const char* kOwnNamespace = "/proc/thread-self/ns/net";

Result<void> work_and_return_to(const UniqueFd& own, const std::function<Result<void>()>& work) {
  const auto go_back = [&own](void*) {
    CHECK(::setns(own.get(), CLONE_NEWNET) == 0, "cannot return to the original network namespace");
  };
  const std::shared_ptr<void> returns{nullptr, go_back};
  return work();
}

}  // namespace

Result<void> in_namespace(const std::string& netns_path, const std::function<Result<void>()>& work) {
  const UniqueFd own{::open(kOwnNamespace, O_RDONLY | O_CLOEXEC)};
  const UniqueFd other{own ? ::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC) : -1};
  if (!other || ::setns(other.get(), CLONE_NEWNET) != 0)
    return Refusal{Errc::fault, fmt::format("enter {}: {}", netns_path, std::strerror(errno))};
  return work_and_return_to(own, work);
}

Result<void> in_new_namespace(const std::function<Result<void>()>& work) {
  const UniqueFd own{::open(kOwnNamespace, O_RDONLY | O_CLOEXEC)};
  if (!own || ::unshare(CLONE_NEWNET) != 0)
    return Refusal{Errc::fault, fmt::format("unshare: {}", std::strerror(errno))};
  return work_and_return_to(own, work);
}

}  // namespace skein::mesh
