#include "runtime/containers/drivers/built_in_driver.h"

#include <unistd.h>

#include <chrono>

namespace skein {
namespace {

constexpr int kSourceLooksMax = 200;
constexpr std::chrono::milliseconds kSourceLookPause{50};

}  // namespace

bool BuiltInDriver::may_have_volumes() const { return ::access(notes_.get()->c_str(), F_OK) == 0; }

Result<std::shared_ptr<BuiltInDriver::Source>> BuiltInDriver::source(Patience patience) const {
  for (int look = 1;; ++look) {
    if (std::shared_ptr<Source> attached = *source_.get()) return attached;
    if (!may_have_volumes()) return Refusal{Errc::not_found, "this node has no volumes of the driver skein"};
    if (patience != Patience::start || look == kSourceLooksMax || !gate_.wait_for(kSourceLookPause))
      return Refusal{Errc::unavailable,
                     "volumes of the driver skein need the swarm, which is locked or has not started"};
  }
}

Result<Volume> BuiltInDriver::get(const Volume& volume, Patience patience) {
  const Result<std::shared_ptr<Source>> from = source(patience);
  return from ? (*from)->find(volume.name) : from.refusal();
}

Result<std::vector<Volume>> BuiltInDriver::list() {
  const Result<std::shared_ptr<Source>> from = source(Patience::answer);
  if (from) return (*from)->list();
  if (from.refusal().code == Errc::not_found) return std::vector<Volume>{};
  return from.refusal();
}

Result<void> BuiltInDriver::create(const Volume& volume) {
  return Refusal{Errc::failed_precondition,
                 "this node does not have the volume. Volumes of the driver skein belong to a swarm: create it on a "
                 "manager with \"docker volume create --driver skein " +
                     volume.name + "\", and use it in a service or on the node that owns it"};
}

Result<void> BuiltInDriver::remove(const Volume&) {
  return Refusal{Errc::failed_precondition, "volumes of the driver skein belong to the swarm: remove it on a manager"};
}

Result<std::string> BuiltInDriver::mount(const Volume& volume, const std::string&) {
  const Result<std::shared_ptr<Source>> from = source(Patience::start);
  return from ? (*from)->mount(volume.name) : from.refusal();
}

}  // namespace skein
