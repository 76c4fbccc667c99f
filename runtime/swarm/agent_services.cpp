#include "runtime/swarm/agent_services.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <utility>

#include "actors/node_actors.h"
#include "actors/plan/network/tunnel_map.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/task_sandboxes.h"
#include "runtime/swarm/backup_images.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/system/host_address.h"
#include "runtime/volumes/drill_volumes.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kHostLook{20};  // Swarm's: memory, processors and the host's name may change

std::vector<std::string> ignored_managers(const NodeFile& own) {
  std::vector<std::string> ids;
  if (!own.restore || own.restore->status.mode == plan::RestoreMode::replace) return ids;
  for (const wire::ManagerAddress& manager : own.restore->former)
    if (manager.node_id() != own.node_id) ids.push_back(manager.node_id());
  return ids;
}

}  // namespace

// A manager's own key may be encrypted under its data key (runtime/identity/key_lock.h).
Result<std::shared_ptr<AgentServices>> AgentServices::open(const SwarmParts& parts, RoleDriver& role,
                                                           std::shared_ptr<KeyLock> lock) {
  if (!lock && std::filesystem::exists(parts.dir() + "/data.key")) {
    Result<std::unique_ptr<KeyLock>> opened = KeyLock::open(parts.dir(), {});
    if (!opened) return opened.refusal();
    lock = std::move(*opened);
  }
  Result<std::unique_ptr<NodeIdentity>> identity = lock ? open_manager_identity(parts.dir(), lock->data_key())
                                                        : NodeIdentity::open(parts.dir() + "/certificates", {});
  if (!identity) return identity.refusal();
  return std::shared_ptr<AgentServices>{new AgentServices(parts, role, std::move(lock), std::move(*identity))};
}

AgentServices::AgentServices(const SwarmParts& parts, RoleDriver& role, std::shared_ptr<KeyLock> lock,
                             std::unique_ptr<NodeIdentity> identity)
    : parts_{parts},
      role_{role},
      lock_{std::move(lock)},
      identity_{std::move(identity)},
      renewal_{{*identity_, parts.clock, parts.make_rng(),
                [this](const std::string& csr_pem) { return certificates_.ask(csr_pem); },
                [](const std::string& text) { spdlog::info("certificates: {}", text); }}} {}

void AgentServices::start(const NodeFile& file, std::vector<FoundContainer> found, WriteBackup write_backup) {
  const auto is_drill = [this] {
    const auto status = role_.status().get();
    return (status->file.restore && status->file.restore->status.mode != plan::RestoreMode::replace) ||
           noted_drill(parts_.dir()) != 0;
  };
  if (file.restore && file.restore->status.mode != plan::RestoreMode::replace)  // it is a drill, or may become one
    note_pools_before_drill(parts_.settings.data_root, parts_.dir());
  volumes_ = NodeVolumeStore::open(
      {parts_.settings.data_root, file.node_id, file.listen_addr, parts_.executor, [this] { return credentials(); },
       std::move(write_backup), is_drill,
       [this](const Gate& gate) { return images_for_backup(gateway(), parts_.images, gate); },
       [this, id = file.node_id](const std::string& host) {
         const auto networks = parts_.actors.swarm_networks();
         return plan::addresses_of_machine(networks ? plan::tunnel_map(*networks, id) : plan::TunnelMap{}, host);
       }});
  is_behind_nat_ = file.is_behind_nat;
  const HostPort listen = split_host_port(file.listen_addr);
  has_listen_address_ = (listen.host != "0.0.0.0" && listen.host != "::") || listen.port != kManagerPort;
  NodeParts node;
  node.volumes = volumes_.get();
  node.node_id = file.node_id;
  node.addr = file.data_path_addr;  // managers are found by file.manager_addr
  node.executor = &parts_.executor;
  node.actors = &parts_.actors;
  node.logs = &orders_;
  node.catalog = parts_.catalog;
  node.entry = parts_.entry;
  node.access = parts_.access;
  node.clock = &parts_.clock;
  node.make_rng = parts_.make_rng;
  node.description = description();
  node.found_sandboxes = task_sandboxes(parts_.executor.directory());
  node.found = std::move(found);
  node.sessions = &sessions_;
  node.managers = file.managers;
  node.ignored_managers = ignored_managers(file);
  node.on_news = [this](const wire::SwarmNews& news) {
    role_.input([&news](plan::RoleMachine& machine) { machine.on_news(news); });
    renewal_.follow(news);
    if (news.drill_since() != 0) note_drill(parts_.settings.data_root, parts_.dir(), news.drill_since());
    if (!news.has_role() && !news.warning().empty()) removal_watch_.leader_is_missing();
    if (news.has_image_retention()) image_expiry_.follow(news.image_retention());
    output_eraser_.follow({news.output_erasures().begin(), news.output_erasures().end()});
  };
  node.give_up = parts_.give_up;
  system_ = NodeSystem::start(std::move(node));
}

void AgentServices::start_watches(const NodeFile& file) {
  identity_->on_change([this](const std::shared_ptr<const Credentials>& now) {
    describer_.post([this] { show_description(); });
    role_.input([&now](plan::RoleMachine& machine) { machine.set_certificate(certified(now->self)); });
  });
  parts_.executor.volumes().drivers().on_change([this] { describer_.post([this] { show_description(); }); });
  describer_.post([this] { show_description(); });  // a plugin may have answered since the first description
  renewal_.start();
  const auto on_trouble = [this](const std::string& trouble) {
    describer_.call([&] {
      disk_trouble_ = trouble;
      show_description();
    });
  };
  disk_watch_ = std::make_unique<DiskWatch>(parts_.settings.data_root, on_trouble,
                                            [this](const ProblemList& all) { system_->show_problems(all); });
  restore_watch_ = std::make_unique<RestoreWatch>(file, *identity_, enroll_, role_);
  look_at_host_later();
  output_expiry_.start();
}

// A backup of the manager keeps its log open, so the volumes stop before the manager half.
void AgentServices::stop_watches() {
  volumes_->stop();
  parts_.executor.volumes().drivers().on_change({});
  disk_watch_.reset();
  enroll_.stop();
  shared_images_->stop();
  image_exchange_.stop();
  restore_watch_.reset();
  removal_watch_.close();
  output_expiry_.close();
  output_eraser_.close();
  describer_.close();
  image_expiry_.close();
}

// The renewal may wait for the actors.
void AgentServices::stop() {
  system_->stop();
  renewal_.stop();
}

NodeDescription AgentServices::description() const {
  NodeDescription now = parts_.describe(parts_.facts(), parts_.executor.volumes().names_of_mounts());
  const std::shared_ptr<const Credentials> mine = credentials();
  *now.mutable_tls() = tls_info_of(mine->cert_pem, mine->roots_pem);
  output_eraser_.describe(now);
  now.set_is_behind_nat(is_behind_nat_);
  now.set_has_listen_address(has_listen_address_);
  if (now.lacks_wireguard() || !parts_.tunnel_key) return now;
  if (const Result<std::string> key = parts_.tunnel_key())
    now.set_tunnel_key(*key);
  else
    spdlog::error("tunnel: this node has no key error={:?}", key.refusal().text);
  return now;
}

void AgentServices::show_description() {
  NodeDescription now = description();
  now.set_disk_trouble(disk_trouble_);
  system_->show(std::move(now));
}

void AgentServices::look_at_host_later() {
  describer_.post_after(kHostLook, [this] {
    look_at_host_later();
    parts_.executor.volumes().drivers().look_for_plugins();
    role_.input(&plan::RoleMachine::check_log);
    show_description();
  });
}

Result<KeyLock*> AgentServices::key_lock() {
  if (lock_) return lock_.get();
  Result<std::unique_ptr<KeyLock>> lock = KeyLock::open(parts_.dir(), {});
  if (!lock) return lock.refusal();
  lock_ = std::move(*lock);
  return lock_.get();
}

void AgentServices::remove_data_key() {
  if (Result<void> ended = lock_->end(*identity_); !ended)
    spdlog::error("keys: cannot remove data key error={:?}", ended.refusal().text);
  lock_.reset();
}

}  // namespace skein
