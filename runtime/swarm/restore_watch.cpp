#include "runtime/swarm/restore_watch.h"

#include <algorithm>
#include <string>

#include "runtime/swarm/reachable_managers.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAskFormerEvery{3};
constexpr std::chrono::seconds kAskOriginalEvery{10};
constexpr std::chrono::seconds kAskOriginalAtLeastEvery{600};

}  // namespace

RestoreWatch::RestoreWatch(const NodeFile& own, const NodeIdentity& identity, EnrollClient& client, RoleDriver& role)
    : identity_{identity}, client_{client}, role_{role}, original_addr_{own.original_addr} {
  if (own.restore && own.restore->status.gives_way()) former_ = own.restore->former;
  std::erase_if(former_, [&own](const wire::ManagerAddress& manager) { return manager.addr() == own.manager_addr; });
  if (!former_.empty()) asker_.post([this] { ask_former_managers(); });
  if (!own.restore && !original_addr_.empty()) asker_.post([this] { ask_original({}); });
}

void RestoreWatch::ask_former_managers() {
  const std::vector<std::string> working = working_managers(client_, former_, identity_.credentials()->roots_pem);
  bool again = false;
  role_.input([&](plan::RoleMachine& machine) { again = machine.on_former_managers(working); });
  if (again) asker_.post_after(kAskFormerEvery, [this] { ask_former_managers(); });
}

// While nothing answers, the pause is a tenth of the time that this has lasted, within the two bounds.
void RestoreWatch::ask_original(std::chrono::seconds silent_for) {
  const bool answers = static_cast<bool>(client_.find_majority(original_addr_, identity_.credentials()->roots_pem));
  bool again = false;
  role_.input([&](plan::RoleMachine& machine) { again = machine.on_original(answers); });
  if (!again) return;
  const std::chrono::seconds pause =
      answers ? kAskOriginalEvery : std::clamp(silent_for / 10, kAskOriginalEvery, kAskOriginalAtLeastEvery);
  silent_for = answers ? std::chrono::seconds{0} : silent_for + pause;
  asker_.post_after(pause, [this, silent_for] { ask_original(silent_for); });
}

}  // namespace skein
