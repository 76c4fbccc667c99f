// How a manager runs that was restored from a backup (swarm_membership.h, actors/plan/node/restore_rules.h).
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/manager/restored_manager.h"
#include "events/base/epoch.h"
#include "runtime/swarm/reachable_managers.h"
#include "runtime/swarm/swarm_membership.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAskFormerEvery{3};
constexpr std::chrono::seconds kAskOriginalEvery{10};
constexpr std::chrono::seconds kAskOriginalAtLeastEvery{600};
constexpr const char* kOriginalWarning =
    "the machine that made the backup of this manager still serves the old swarm at {}. Run \"docker swarm leave "
    "--force\" there";

constexpr const char* kDrillWarning =
    "this manager is a drill of a backup: it serves no node of the real swarm. End it with \"docker swarm leave "
    "--force\"";
constexpr const char* kUnconfirmedWarning =
    "this manager was restored from a backup, and gives way if the old managers work again. If they are lost, confirm "
    "that with \"docker swarm init --force-new-cluster\"";

// The log may know managers that node.json of the backup does not list yet.
void add_former_managers(const EventLog& log, const NodeFile& own, std::vector<wire::ManagerAddress>& former) {
  for (const RaftPeer& peer : managers_in(log)) {
    const auto is_it = [&](const wire::ManagerAddress& known) { return known.node_id() == peer.id(); };
    if (peer.id() == own.node_id || std::ranges::any_of(former, is_it)) continue;
    former.emplace_back().set_node_id(peer.id());
    former.back().set_addr(peer.addr());
  }
}

}  // namespace

// Called for each forced new cluster; only that of a restore has something to do. Repeating it after a crash is safe.
Result<void> SwarmMembership::begin_restored(EventLog& log, LogStart& start) {
  NodeFile own = file();
  if (!own.restore) return {};
  RestoreNote& note = *own.restore;
  if (note.status.mode == plan::RestoreMode::replace) {
    if (Result<void> prepared = prepare_replacement(log, note.former, parts_.clock.now()); !prepared) return prepared;
    const std::lock_guard lock{mutex_};
    file_.restore.reset();  // founded() stores this
    return {};
  }
  add_former_managers(log, own, note.former);
  const Result<Term> since = continue_apart(log, own.node_id, own.manager_addr, parts_.clock.now());
  if (!since) return since.refusal();
  note.status.since = *since;
  start = LogStart::resume;
  const std::lock_guard lock{mutex_};
  file_.restore = std::move(note);
  return {};
}

std::vector<std::string> SwarmMembership::ignored_managers() const {
  const NodeFile own = file();
  std::vector<std::string> ids;
  if (!own.restore || own.restore->status.mode == plan::RestoreMode::replace) return ids;
  for (const wire::ManagerAddress& manager : own.restore->former)
    if (manager.node_id() != own.node_id) ids.push_back(manager.node_id());
  return ids;
}

bool SwarmMembership::gives_way() const {
  const std::lock_guard lock{mutex_};
  return file_.restore && file_.restore->status.gives_way();
}

// A witness that has accepted a head of this log would refuse those of the real manager, which has the same key.
HeadSettings SwarmMembership::head_settings() const {
  HeadSettings settings = parts_.heads;
  const std::optional<RestoreNote> note = file().restore;
  if (note && (note->status.mode == plan::RestoreMode::drill || note->status.gives_way())) settings.urls.clear();
  return settings;
}

std::shared_ptr<ManagerEndpoint> SwarmMembership::endpoint_for_others() {
  if (!gives_way()) return system_->endpoint();
  return unconfirmed_endpoint(system_->endpoint(), [this] { return gives_way(); });
}

Result<void> SwarmMembership::filter_caller(const PeerIdentity& caller) {
  const Term own = credentials()->self.issued.term;
  const std::lock_guard lock{mutex_};
  if (!file_.restore) return {};
  plan::RestoreStatus& status = file_.restore->status;
  if (file_.restored && status.since == Term{})
    return Refusal{Errc::unavailable, "this manager is being restored from a backup"};
  if (epoch_of(own) > epoch_of(status.since)) return {};  // a manager that joined it has forced a new cluster since
  Result<void> may = plan::may_call_restored(status, caller.role == MANAGER, caller.issued.term);
  if (may && caller.role == MANAGER && !std::exchange(status.shared, true)) {
    news_ = true;
    wake_.notify_all();
  }
  return may;
}

void SwarmMembership::watch_former_managers() {
  const NodeFile own = file();
  std::vector<wire::ManagerAddress> former = own.restore ? own.restore->former : std::vector<wire::ManagerAddress>{};
  std::erase_if(former, [&](const wire::ManagerAddress& manager) { return manager.addr() == own.manager_addr; });
  while (!former.empty()) {
    const std::vector<std::string> working = working_managers(enroll_, former, credentials()->roots_pem);
    std::unique_lock lock{mutex_};
    if (!file_.restore || !file_.restore->status.gives_way()) return;
    if (!working.empty()) {
      spdlog::warn("swarm: the swarm of this backup works; this manager continues as a drill managers={}",
                   fmt::join(working, ","));
      file_.restore->status.mode = plan::RestoreMode::drill;
      news_ = true;
      return wake_.notify_all();
    }
    if (wake_.wait_for(lock, kAskFormerEvery, [this] { return ending_; })) return;
  }
}

// That machine has this node's identity, so it cannot join as the other managers do. Ends if another node gets its
// address. While nothing answers, the pause is a tenth of the time that this has lasted, within the two bounds.
void SwarmMembership::watch_original() {
  const NodeFile own = file();
  const auto has_its_address = [&own](const wire::ManagerAddress& manager) {
    return manager.node_id() != own.node_id && manager.addr() == own.original_addr;
  };
  for (std::chrono::seconds silent_for{0};;) {
    const bool answers = static_cast<bool>(enroll_.find_majority(own.original_addr, credentials()->roots_pem));
    std::unique_lock lock{mutex_};
    const bool is_reused = std::ranges::any_of(file_.managers, has_its_address);
    if (!std::exchange(original_leads_, answers && !is_reused) && original_leads_)
      spdlog::warn("swarm: the machine that made the backup still serves the old swarm addr={}", own.original_addr);
    if (is_reused) {
      file_.original_addr.clear();
      news_ = true;
      return wake_.notify_all();
    }
    const std::chrono::seconds pause =
        answers ? kAskOriginalEvery : std::clamp(silent_for / 10, kAskOriginalEvery, kAskOriginalAtLeastEvery);
    silent_for = answers ? std::chrono::seconds{0} : silent_for + pause;
    if (wake_.wait_for(lock, pause, [this] { return ending_; })) return;
  }
}

std::vector<std::string> SwarmMembership::warnings() const {
  const std::lock_guard lock{mutex_};
  std::vector<std::string> all;
  if (wishes_ && !wishes_->warning().empty()) all.push_back(wishes_->warning());
  if (file_.restore && file_.restore->status.mode == plan::RestoreMode::drill) all.emplace_back(kDrillWarning);
  if (file_.restore && file_.restore->status.gives_way()) all.emplace_back(kUnconfirmedWarning);
  if (original_leads_) all.push_back(fmt::format(kOriginalWarning, file_.original_addr));
  return all;
}

}  // namespace skein
