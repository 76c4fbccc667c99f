#include "runtime/swarm/swarm_node.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <latch>

#include "events/store/position_file.h"
#include "runtime/containers/standalone/standing_sandboxes.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/identity/key_lock.h"
#include "runtime/node/host_facts.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/swarm/swarm_bootstrap.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kJoinTime{20};  // Docker's

const char* const kLocked =
    "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock "
    "it.";
const char* const kLeavesLocked =
    "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.";
const char* const kRemoved =
    "This node was removed from the swarm. Run \"docker swarm leave\" before it joins a swarm again.";
constexpr const char* kNoManagerFound =
    "This node cannot reach the leader of its swarm ({}). Its containers keep running. If a manager has a new "
    "address, run \"skein swarm reconnect ADDRESS\" on this node.";
const char* const kJoinsLater =
    "Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the "
    "\"docker info\" command to see the current swarm status of your node.";

// Without its folder a node is in no swarm, and the tasks of an earlier one are removed. Not so if a manager's folder
// was lost: its log may be the only one.
Result<void> check_never_managed(const std::string& swarm_dir) {
  const std::string path = position_file_of(swarm_dir);
  const std::optional<KnownPosition> known = PositionFile::read(path);
  if (!known) return {};
  return Refusal{Errc::fault,
                 fmt::format("{}/node.json is missing, but this machine was a manager (node and cluster {}) whose "
                             "event log had {} records. Restore the folder; or, to start this node outside the swarm, "
                             "remove {}, then restore a backup or join the swarm again",
                             swarm_dir, known->owner, known->last.index.value(), path)};
}

}  // namespace

Result<std::unique_ptr<SwarmNode>> SwarmNode::open(Parts parts) {
  std::unique_ptr<SwarmNode> node{new SwarmNode(std::move(parts))};
  node->parts_.executor.set_image_fallback([self = node.get()](const std::string& reference) -> Result<void> {
    const auto here = self->membership();
    return here ? here->fetch_image(reference) : Refusal{Errc::not_found, "this node is not part of a swarm"};
  });
  if (Result<void> back = node->come_back(); !back) return back.refusal();
  return node;
}

SwarmNode::~SwarmNode() {
  stop();
  parts_.executor.set_image_fallback({});
}

void SwarmNode::stop() {
  if (const auto here = membership()) here->stop();
}

std::shared_ptr<SwarmMembership> SwarmNode::membership() const {
  const std::lock_guard lock{mutex_};
  return membership_;
}

void SwarmNode::settle(std::shared_ptr<SwarmMembership> stay) {
  const std::lock_guard lock{mutex_};
  membership_ = std::move(stay);
}

std::shared_ptr<Gateway> SwarmNode::gateway() const {
  const auto here = membership();
  return here ? here->gateway() : nullptr;
}

std::shared_ptr<LogAudit> SwarmNode::audit() const {
  const auto here = membership();
  return here ? here->audit() : nullptr;
}

MembershipParts SwarmNode::membership_parts() const {
  return {swarm_dir(),
          parts_.executor,
          parts_.images,
          parts_.plane,
          parts_.clock,
          parts_.make_rng,
          [this] { return describe_node(facts(), parts_.executor.volumes().names_of_mounts()); },
          parts_.give_up,
          std::chrono::seconds{parts_.config.restart_grace_s},
          parts_.catalog,
          parts_.access,
          {std::chrono::seconds{parts_.config.head_interval_s}, parts_.config.head_file, parts_.config.head_urls,
           parts_.config.witness_keys},
          parts_.on_refused};
}

// ---- coming and going ----------------------------------------------------------------------------------------------

Result<void> SwarmNode::come_back() {
  std::error_code error;
  std::filesystem::create_directories(parts_.config.data_root, error);
  Result<std::optional<NodeFile>> file = read_node_file(swarm_dir() + "/node.json");
  if (!file) return file.refusal();
  if (!*file)
    if (Result<void> never = check_never_managed(swarm_dir()); !never) return never;
  if (*file && (*file)->founding) spdlog::warn("swarm: removing the files of an interrupted \"swarm init\"");
  if (!*file || (*file)->founding) {
    forget();
    remove_tasks();  // nobody will ever want what an earlier swarm left behind
    return {};
  }
  if (KeyLock::is_locked(swarm_dir())) {
    spdlog::warn("swarm: this manager is locked, containers keep running; run \"docker swarm unlock\" to unlock it");
    set_locked(true);
    return {};
  }
  return resume({});
}

Result<void> SwarmNode::resume(const std::string& unlock_key) {
  Result<std::optional<NodeFile>> file = read_node_file(swarm_dir() + "/node.json");
  if (!file) return file.refusal();
  if (*file && follow_interface(**file)) {
    spdlog::info("swarm: address changed interface={} address={}", (*file)->interface, (*file)->addr);
    if (Result<void> written = write_node_file(swarm_dir() + "/node.json", **file); !written) return written;
  }
  const LogStart start = *file && (*file)->restored ? LogStart::found_anew : LogStart::resume;
  Result<std::shared_ptr<SwarmMembership>> back =
      SwarmMembership::open(membership_parts(), std::exchange(parts_.found, {}), unlock_key, start);
  if (!back) return back.refusal();
  if (Result<void> written = (*back)->founded(); !written)
    spdlog::error("swarm: cannot write node file error={:?}", written.refusal().text);
  settle(std::move(*back));
  return {};
}

bool SwarmNode::is_locked() const {
  const std::lock_guard lock{mutex_};
  return locked_;
}

void SwarmNode::set_locked(bool locked) {
  const std::lock_guard lock{mutex_};
  locked_ = locked;
}

// First what says that the rest must be there: a crash in between leaves a folder that the next start removes.
void SwarmNode::forget() {
  if (Result<void> gone = PositionFile::remove(position_file_of(swarm_dir())); !gone)
    spdlog::error("log: cannot remove position file error={:?}", gone.refusal().text);
  std::error_code error;
  std::filesystem::remove(swarm_dir() + "/node.json", error);
  std::filesystem::remove_all(swarm_dir(), error);
  if (error) spdlog::error("swarm: cannot remove folder folder={:?} error={:?}", swarm_dir(), error.message());
  if (parts_.catalog != nullptr) parts_.catalog->alone();
}

Result<std::string> SwarmNode::init(const SwarmInit& typed, const Caller& caller) {
  SwarmInit request = typed;
  if (request.advertise_addr.empty()) request.advertise_addr = parts_.config.advertise_addr;
  const std::lock_guard changing{changing_};
  if (const auto here = membership()) {
    if (!request.force_new_cluster) return Refusal{Errc::unavailable, kAlreadyPart};
    if (Result<void> alone = found_anew(request); !alone) return alone.refusal();
    return here->file().node_id;
  }
  if (is_locked()) return Refusal{Errc::unavailable, kAlreadyPart};
  const auto rng = parts_.make_rng();
  const NodeDescription description = describe_node(facts());
  Result<Command> command = found_swarm({swarm_dir(), parts_.clock, *rng, description}, request);
  if (!command) return command.refusal();
  Result<std::shared_ptr<SwarmMembership>> begun = SwarmMembership::open(membership_parts(), {}, {}, LogStart::found);
  if (!begun) {
    forget();
    return begun.refusal();
  }
  const Outcome outcome = (*begun)->gateway()->submit(std::move(*command), caller);
  const Result<void> done =
      outcome.code() == 0 ? (*begun)->founded() : Refusal{static_cast<Errc>(outcome.code()), outcome.text()};
  if (!done) {
    (*begun)->stop();
    forget();
    return done.refusal();
  }
  const NodeFile file = (*begun)->file();
  spdlog::info("swarm: created swarm={} node={}", file.cluster_id, file.node_id);
  settle(std::move(*begun));
  return file.node_id;
}

// The others are lost for good: this manager goes on alone with all services.
Result<void> SwarmNode::found_anew(const SwarmInit& request) {
  const auto here = membership();
  if (!here->gateway()) return Refusal{Errc::unavailable, "--force-new-cluster needs a manager of that swarm"};
  Result<NodeFile> file =
      move_node(here->file(), {request.listen_addr, request.advertise_addr, request.data_path_addr});
  if (!file) return file.refusal();
  if (Result<void> confirmed = confirm_restore(*here, *file); !confirmed) return confirmed;
  const std::string unlock_key = here->unlock_key();
  const std::string path = swarm_dir() + "/node.json";
  here->stop();
  Result<void> begun = write_node_file(path, *file);
  if (begun) begun = begin_again(unlock_key, LogStart::found_anew);
  if (begun) {
    if (Result<void> written = membership()->founded(); !written) return written;
    if (!membership()->wait_addressed(kJoinTime))
      spdlog::warn("swarm: this manager's address is not in the log yet address={}", file->addr);
    return {};
  }
  // It may be that nobody can listen there: as before, then.
  if (Result<void> written = write_node_file(path, here->file()); !written) return written;
  if (Result<void> back = begin_again(unlock_key, LogStart::resume); !back) return back;
  return begun;
}

Result<void> SwarmNode::begin_again(const std::string& unlock_key, LogStart start) {
  parts_.executor.cancel_prepares();
  Result<std::vector<FoundContainer>> found = parts_.executor.recover();
  if (!found) return found.refusal();
  Result<std::shared_ptr<SwarmMembership>> begun =
      SwarmMembership::open(membership_parts(), std::move(*found), unlock_key, start);
  if (!begun) return begun.refusal();
  settle(std::move(*begun));
  return {};
}

Result<void> SwarmNode::join(const SwarmJoin& typed, const Caller&) {
  SwarmJoin request = typed;
  if (request.advertise_addr.empty()) request.advertise_addr = parts_.config.advertise_addr;
  const std::lock_guard changing{changing_};
  if (membership() || is_locked()) return Refusal{Errc::unavailable, kAlreadyPart};
  const auto rng = parts_.make_rng();
  const NodeDescription description = describe_node(facts());
  Result<NodeRole> role = join_swarm({swarm_dir(), parts_.clock, *rng, description}, request);
  if (!role) {
    forget();
    return role.refusal();
  }
  Result<std::shared_ptr<SwarmMembership>> begun = SwarmMembership::open(membership_parts(), {}, {}, LogStart::resume);
  if (!begun) {
    forget();
    return begun.refusal();
  }
  const NodeFile file = (*begun)->file();
  spdlog::info("swarm: joined swarm={} node={} role={}", file.cluster_id, file.node_id,
               *role == MANAGER ? "manager" : "worker");
  settle(*begun);
  if (!(*begun)->wait_attending(kJoinTime))
    return Refusal{Errc::unavailable, kJoinsLater + why_managers_are_silent((*begun)->managers(), parts_.clock)};
  // So that the next machine may join, or another fail, and this one counts.
  if (*role == MANAGER && !(*begun)->wait_addressed(kJoinTime))
    spdlog::info("swarm: this manager is still receiving the log and cannot vote yet");
  return {};
}

// ---- leaving -------------------------------------------------------------------------------------------------------

// Containers of the swarm go, plain ones stay, and with them their network.
void SwarmNode::remove_tasks() {
  parts_.executor.cancel_prepares();
  std::vector<ContainerRecord> containers = parts_.executor.directory().list();
  std::erase_if(containers, [](const ContainerRecord& container) { return is_standalone(container); });
  std::latch done{static_cast<std::ptrdiff_t>(containers.size())};
  for (const ContainerRecord& container : containers)
    parts_.executor.remove(TaskId{container.task_id}, [&done, id = container.id](const Result<ContainerInfo>& removed) {
      if (!removed)
        spdlog::warn("containers: cannot remove container container={:.12} error={:?}", id, removed.refusal().text);
      done.count_down();
    });
  done.wait();
  if (Result<void> cleared = clear_networks(); !cleared)
    spdlog::warn("mesh: cannot remove networks error={:?}", cleared.refusal().text);
}

WantedNetwork SwarmNode::standing() const {
  std::map<TaskId, WantedSandbox> all;
  for (WantedSandbox& each : standing_sandboxes(parts_.executor.directory())) all[each.task] = std::move(each);
  const std::lock_guard lock{attached_mutex_};
  for (const auto& [task, sandbox] : attached_) all[task] = sandbox;
  WantedNetwork wanted;
  for (auto& [task, sandbox] : all) wanted.sandboxes.push_back(std::move(sandbox));
  return wanted;
}

Result<void> SwarmNode::clear_networks() {
  WantedNetwork wanted = standing();
  wanted.state = std::make_shared<const NetworkState>();  // no swarm's any more
  if (Result<NetworkSeen> seen = parts_.plane.apply(wanted); !seen) return seen.refusal();
  return {};
}

Result<SandboxSeen> SwarmNode::attach(const WantedSandbox& sandbox) {
  const std::lock_guard changing{changing_};
  {
    const std::lock_guard lock{attached_mutex_};
    attached_[sandbox.task] = sandbox;
  }
  if (const auto here = membership()) return here->system().attach(sandbox);
  const Result<NetworkSeen> seen = parts_.plane.apply(standing());
  if (!seen) return seen.refusal();
  for (const SandboxSeen& each : seen->sandboxes)
    if (each.task == sandbox.task) return each;
  std::string why = "cannot create the network sandbox";
  for (const std::string& problem : seen->problems) why += "; " + problem;
  return Refusal{Errc::fault, why};
}

// Outside a swarm nobody else would take it down, and a published port would still lead to it.
void SwarmNode::detach(const TaskId& container) {
  {
    const std::lock_guard lock{attached_mutex_};
    attached_.erase(container);
  }
  if (const auto here = membership()) return here->system().detach(container);
  const std::lock_guard changing{changing_};
  if (!membership()) apply_networks();
}

Result<std::vector<TaskNetwork>> SwarmNode::join_networks(const AttachedContainer& container) {
  if (const auto here = membership()) return here->system().join_networks(container);
  if (container.networks().empty()) return std::vector<TaskNetwork>{};  // it has left them all
  return Refusal{Errc::not_found, "network " + container.networks(0).network_id() + " not found"};
}

void SwarmNode::leave_networks(const TaskId& container) {
  if (const auto here = membership()) here->system().leave_networks(container);
}

Result<void> SwarmNode::may_leave(const SwarmMembership& stay) {
  std::string text = "You are attempting to leave the swarm on a node that is participating as a manager. ";
  std::size_t managers = 0;
  std::size_t reachable = 0;
  for (const ManagerSeen& manager : stay.gateway()->managers()) {
    ++managers;
    reachable += manager.reachable ? 1 : 0;
  }
  if (managers <= 1) {
    text += "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message.";
  } else {
    if (reachable < 2 + managers / 2)
      text += fmt::format(
          "Removing this node leaves {} managers out of {}. Without a Raft quorum your swarm will be "
          "inaccessible. ",
          reachable - 1, managers);
    text +=
        "The only way to restore a swarm that has lost consensus is to reinitialize it with "
        "`--force-new-cluster`. Use `--force` to suppress this message.";
  }
  return Refusal{Errc::unavailable, text};
}

Result<void> SwarmNode::leave(bool force, const Caller& caller) {
  const std::lock_guard changing{changing_};
  const auto here = membership();
  if (!here && is_locked()) {
    if (!force) return Refusal{Errc::unavailable, kLeavesLocked};
    spdlog::info("swarm: leaving while locked asked_by={:?}", caller.principal);
    set_locked(false);
    remove_tasks();
    forget();
    return {};
  }
  if (!here) return Refusal{Errc::unavailable, "This node is not part of a swarm"};
  if (!force && here->gateway())
    if (Result<void> may = may_leave(*here); !may) return may;
  spdlog::info("swarm: leaving swarm={} asked_by={:?}", here->file().cluster_id, caller.principal);
  here->say_goodbye();
  settle(nullptr);
  here->stop();
  remove_tasks();
  forget();
  return {};
}

// ---- keys and backups ----------------------------------------------------------------------------------------------

Result<void> SwarmNode::unlock(const std::string& key) {
  const std::lock_guard changing{changing_};
  if (!is_locked()) return Refusal{Errc::conflict, "swarm is not locked"};
  if (!is_unlock_key(key)) return Refusal{Errc::invalid, "invalid key string"};
  if (auto fits = KeyLock::open(swarm_dir(), key); !fits) {
    if (fits.refusal().code != Errc::unauthenticated) return fits.refusal();
    return Refusal{Errc::unauthenticated, "swarm could not be unlocked: invalid key provided"};
  }
  if (Result<void> back = resume(key); !back) return back;
  set_locked(false);
  return {};
}

Result<void> SwarmNode::backup(const std::string& file) {
  const auto here = membership();
  if (!here) return Refusal{Errc::unavailable, is_locked() ? kLocked : "This node is not part of a swarm"};
  return here->backup(file);
}

// ---- facts ---------------------------------------------------------------------------------------------------------

void SwarmNode::settings_are(const DaemonConfig& config) {
  const std::lock_guard lock{facts_mutex_};
  const std::string balancer = parts_.facts.labels.back();  // its own, behind those of the configuration
  put_settings(config, parts_.facts);
  parts_.facts.labels.push_back(balancer);
}

HostFacts SwarmNode::facts() const {
  std::unique_lock lock{facts_mutex_};
  HostFacts now = parts_.facts;
  lock.unlock();
  look_at_host_again(parts_.config, now);
  for (const std::string& message : parts_.executor.set_aside()) now.warnings.push_back("WARNING: " + message);
  return now;
}

LocalState SwarmNode::state() const {
  LocalState state;
  const auto here = membership();
  if (!here && is_locked()) state.kind = LocalState::Kind::locked;
  if (!here) return state;
  const NodeFile file = here->file();
  const auto gateway = here->gateway();
  state.kind = here->attending() ? LocalState::Kind::active : LocalState::Kind::pending;
  state.manager = gateway != nullptr;
  state.node_id = file.node_id;
  state.node_addr = file.addr;
  for (const wire::ManagerAddress& manager : file.managers)
    state.remote_managers.push_back({manager.node_id(), manager.addr()});
  if (state.remote_managers.empty()) state.remote_managers = {{file.node_id, file.manager_addr}};
  state.warnings = here->warnings();
  if (const std::string why = here->why_no_leader(); !why.empty() && !gateway)
    state.error = fmt::format(kNoManagerFound, why);
  if (here->removed()) {
    state.kind = LocalState::Kind::error;
    state.error = kRemoved;
  }
  if (!gateway) return state;
  state.leader_id = gateway->leader_id();
  if (Result<void> ready = gateway->barrier(); !ready)
    state.error = ready.refusal().text;
  else if (state.kind == LocalState::Kind::pending)
    state.kind = LocalState::Kind::active;  // its agent will be heard in a moment
  return state;
}

}  // namespace skein
