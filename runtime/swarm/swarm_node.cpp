#include "runtime/swarm/swarm_node.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "events/domain/node_shutdown.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/files/known_volumes.h"
#include "runtime/swarm/effect_runner.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/restored_folder.h"

namespace skein {
namespace {

using Asked = plan::RoleRequest::Kind;

constexpr std::chrono::seconds kJoinTime{20};       // Docker's
constexpr std::chrono::seconds kReconnectTime{40};  // kLeaderMissedAfter, and a round over managers that are silent
// A leader can also become known without a new record.
constexpr std::chrono::milliseconds kRecordWaitMax{500};

constexpr const char* kJoinsLater =
    "Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the "
    "\"docker info\" command to see the current swarm status of your node.";

// Tests `holds` whenever the manager has committed a record. False: the deadline has passed, or the manager stops.
bool wait_for_log(Gateway& manager, const std::function<bool()>& holds, std::chrono::steady_clock::time_point until) {
  for (;;) {
    LogIndex seen;
    manager.read([&seen](const View& view) { seen = view.index(); });
    if (holds()) return true;
    if (std::chrono::steady_clock::now() >= until) return false;
    // The record is missing if a snapshot has arrived. A tail that reads nothing fails only if the manager stops.
    if (!manager.tail(next(seen))->next(kRecordWaitMax) && !manager.tail(kOpenEnd)->next({})) return false;
  }
}

// What follows the semicolon is advice for the files of a manager, and the unpacked ones are removed by now.
Refusal about_backup(Refusal why, const std::string& file) {
  const std::size_t advice = why.text.find(';', why.text.find(" is damaged"));
  if (why.code == Errc::fault && advice != std::string::npos)
    why.text = file + " is damaged; use another backup (unpacked, " + why.text.substr(0, advice) + ")";
  return why;
}

}  // namespace

SwarmNode::SwarmNode(SwarmParts parts, std::vector<FoundContainer> found)
    : parts_{std::move(parts)},
      role_{[this](const plan::RoleEffect& effect, RequestArguments* arguments) {
        return effects_->perform(effect, arguments);
      }},
      effects_{std::make_unique<EffectRunner>(parts_, role_, std::move(found))} {
  parts_.executor.volumes().drivers().built_in().set_notes_folder(volume_notes_folder(parts_.settings.data_root));
  parts_.executor.volumes().known().set_member_file(parts_.dir() + "/node.json");
  parts_.executor.set_image_fallback(
      [this](const std::string& reference, const std::stop_token& stop) { return fetch_image(reference, stop); });
  parts_.executor.set_image_source(
      [this](const std::string& reference, const ImageExchange::Pull& pull, const std::stop_token& stop) {
        const std::shared_ptr<AgentServices> agent = effects_->running()->agent;
        return agent ? agent->image_exchange().get(reference, pull, stop) : pull();
      });
}

Result<std::unique_ptr<SwarmNode>> SwarmNode::open(SwarmParts parts, std::vector<FoundContainer> found) {
  std::unique_ptr<SwarmNode> node{new SwarmNode(std::move(parts), std::move(found))};
  if (Result<void> started = node->role_.ask({Asked::start}).outcome; !started) return started.refusal();
  return node;
}

SwarmNode::~SwarmNode() {
  stop();
  role_.close();
  parts_.executor.set_image_fallback({});
  parts_.executor.set_image_source({});
}

// The wait has a fixed length, because the leader may be lost, or shut down at the same time.
std::shared_ptr<const Credentials> SwarmNode::announce_shutdown() {
  const std::shared_ptr<AgentServices> agent = effects_->running()->agent;
  if (!agent) return nullptr;
  agent->announce_shutdown();
  role_.status().wait_until([](const plan::RoleStatus& now) { return !now.member || now.member->removed; },
                            std::chrono::steady_clock::now() + std::chrono::nanoseconds{node::kShutdownNotice_ns});
  return agent->credentials();
}

void SwarmNode::stop() {
  effects_->interrupt();
  role_.ask({Asked::shut_down});
}

// ---- requests ------------------------------------------------------------------------------------------------------

Result<std::string> SwarmNode::init(const SwarmInit& request, const Caller& caller) {
  RequestArguments arguments{.init = request, .caller = caller};
  if (request.advertise_addr.empty()) arguments.init.advertise_addr = parts_.settings.advertise_addr;
  plan::RoleAnswer answer = role_.ask({.kind = Asked::init, .force = request.force_new_cluster}, &arguments);
  if (!answer.outcome) return answer.outcome.refusal();
  if (request.force_new_cluster && !wait_addressed(kJoinTime))
    spdlog::warn("swarm: this manager's address is not in the log yet address={}", role_.status().get()->file.addr);
  return std::move(answer.node_id);
}

Result<void> SwarmNode::join(const SwarmJoin& request, const Caller&) {
  RequestArguments arguments{.join = request};
  if (request.advertise_addr.empty()) arguments.join.advertise_addr = parts_.settings.advertise_addr;
  const plan::RoleAnswer answer = role_.ask({Asked::join}, &arguments);
  if (!answer.outcome) return answer.outcome;
  if (!wait_attending(answer.node_id, kJoinTime)) {
    const auto status = role_.status().get();
    if (!status->member || status->member->file.node_id != answer.node_id) return plan::not_in_a_swarm();
    const std::string why = status->ending ? "" : why_managers_are_silent(status->file.managers, parts_.clock);
    return Refusal{Errc::unavailable, kJoinsLater + why};
  }
  // A manager that votes lets the next machine join, or another one fail.
  if (gateway() && !wait_addressed(kJoinTime))
    spdlog::info("swarm: this manager is still receiving the log and cannot vote yet");
  return {};
}

Result<void> SwarmNode::leave(bool force, const Caller& caller) {
  return role_.ask({.kind = Asked::leave, .force = force, .asked_by = caller.principal}).outcome;
}

Result<void> SwarmNode::unlock(const std::string& key) {
  RequestArguments arguments{.unlock_key = key};
  return role_.ask({Asked::unlock}, &arguments).outcome;
}

Result<RestoreOutcome> SwarmNode::restore(const BackupFile& file, const std::string& advertise_addr, RestoreKind kind) {
  RequestArguments arguments{.addr = advertise_addr, .backup_file = file, .restore = {kind, {}}};
  if (Result<void> restored = role_.ask({Asked::restore}, &arguments).outcome; !restored)
    return about_backup(restored.refusal(), file.path);
  spdlog::info("swarm: restored from a backup, as the only manager file={:?} kind={}", file.path,
               plan::name_of(mode_of(arguments.restore.kind)));
  return std::move(arguments.restore);
}

Result<void> SwarmNode::reconnect(const std::string& addr) {
  RequestArguments arguments{.addr = addr};
  const plan::RoleAnswer answer = role_.ask({Asked::reconnect}, &arguments);
  if (!answer.outcome || wait_attending(answer.node_id, kReconnectTime)) return answer.outcome;
  const auto status = role_.status().get();
  if (!status->member) return plan::not_in_a_swarm();
  if (status->member->removed)
    return Refusal{Errc::conflict,
                   "the manager does not know this node, which was removed or has joined after the backup. "
                   "Run \"docker swarm leave\", and join again"};
  return Refusal{Errc::unavailable,
                 "the manager has not accepted this node yet, which keeps trying: " + status->member->why_no_leader};
}

// The test here keeps the effects' pool without a thread while nothing changes.
void SwarmNode::follow_address() {
  const auto status = role_.status().get();
  if (!status->member) return;
  if (NodeFile file = status->member->file; status->role == plan::Role::halted || follow_interface(file))
    role_.post({Asked::follow_address});
}

Result<void> SwarmNode::backup(const BackupFile& file) { return effects_->back_up(file); }

// ---- waiting -------------------------------------------------------------------------------------------------------

// Until a leader has accepted this node. A manager must also have been added to Raft.
bool SwarmNode::wait_attending(const std::string& node_id, std::chrono::seconds at_most) const {
  const Deadline deadline = std::chrono::steady_clock::now() + at_most;
  const auto is_member = [&](const plan::RoleStatus& now) { return now.member && now.member->file.node_id == node_id; };
  const auto status = role_.status().wait_until(
      [&](const plan::RoleStatus& now) {
        return now.ending || !is_member(now) || now.member->attending || now.member->removed;
      },
      deadline);
  if (!status || !is_member(*status) || !status->member->attending) return false;
  const std::shared_ptr<Gateway> manager = gateway();
  return !manager || wait_for_log(
                         *manager, [&manager] { return static_cast<bool>(manager->barrier()); }, deadline);
}

// Until the log says that this manager votes, and that others reach it at its current address.
bool SwarmNode::wait_addressed(std::chrono::seconds at_most) const {
  const std::shared_ptr<Gateway> manager = gateway();
  const auto status = role_.status().get();
  const auto is_addressed = [&] {
    NodePtr node;
    manager->read([&](const View& view) { node = view.node(status->file.node_id); });
    return node && node->manager().addr() == status->file.manager_addr;
  };
  return manager && wait_for_log(*manager, is_addressed, std::chrono::steady_clock::now() + at_most);
}

// ---- reading -------------------------------------------------------------------------------------------------------

std::shared_ptr<Gateway> SwarmNode::gateway() const {
  if (!role_.status().get()->serves) return nullptr;
  const std::shared_ptr<AgentServices> agent = effects_->running()->agent;
  return agent ? agent->gateway() : nullptr;
}

std::shared_ptr<LogAudit> SwarmNode::audit() const {
  return role_.status().get()->serves ? effects_->running()->heads : nullptr;
}

Result<void> SwarmNode::fetch_image(const std::string& reference, const std::stop_token& stop) const {
  const std::shared_ptr<AgentServices> agent = effects_->running()->agent;
  if (!agent) return Refusal{Errc::not_found, "this node is not part of a swarm"};
  return agent->shared_images()->fetch(role_.status().get()->file.managers, *agent->credentials(), reference, stop);
}

HostFacts SwarmNode::facts() const {
  HostFacts now = parts_.facts();
  now.set_aside = parts_.executor.set_aside();
  for (const std::string& message : now.set_aside) now.warnings.push_back("WARNING: " + message);
  return now;
}

LocalState SwarmNode::state() const {
  LocalState state;
  const auto status = role_.status().get();
  if (status->locked) state.kind = LocalState::Kind::locked;
  if (status->ending && !gateway()) {  // else a manager would tell its users that it is none
    state.kind = LocalState::Kind::error;
    state.error = plan::shutting_down().text;
    return state;
  }
  if (!status->member) return state;
  const plan::MemberStatus& member = *status->member;
  const std::shared_ptr<Gateway> manager = gateway();
  state.kind = member.attending ? LocalState::Kind::active : LocalState::Kind::pending;
  if (member.removed) state.kind = LocalState::Kind::error;
  state.manager = manager != nullptr;
  state.node_id = member.file.node_id;
  state.node_addr = member.file.addr;
  for (const wire::ManagerAddress& known : member.file.managers)
    state.remote_managers.push_back({known.node_id(), known.addr()});
  if (state.remote_managers.empty()) state.remote_managers = {{member.file.node_id, member.file.manager_addr}};
  state.warnings = plan::warnings_of(member);
  state.error = plan::error_of(member, state.manager);
  if (!manager) return state;
  state.leader_id = manager->leader_id();
  if (Result<void> ready = manager->barrier(); !ready)
    state.error = ready.refusal().text;
  else if (state.kind == LocalState::Kind::pending)
    state.kind = LocalState::Kind::active;  // its agent will be heard in a moment
  return state;
}

}  // namespace skein
