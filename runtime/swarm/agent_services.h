// AgentServices: what runs on every member of a swarm: its identity, its session, the actors for its tasks, and the
// watches of its certificate, disk and machine. It decides nothing about the role: it passes what it learns to the
// role machine, whose effects start and stop it.
//
// State on disk: certificates/, and data.key on a manager. Threads: the effects' thread, except where noted.
// Errors: a damaged file is Errc::fault and named.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/node_system.h"
#include "runtime/containers/logs/node_log_orders.h"
#include "runtime/identity/key_lock.h"
#include "runtime/identity/renewal.h"
#include "runtime/swarm/api_orders.h"
#include "runtime/swarm/certificate_source.h"
#include "runtime/swarm/disk_watch.h"
#include "runtime/swarm/image_exchange.h"
#include "runtime/swarm/image_expiry.h"
#include "runtime/swarm/output_eraser.h"
#include "runtime/swarm/output_expiry.h"
#include "runtime/swarm/removal_watch.h"
#include "runtime/swarm/restore_watch.h"
#include "runtime/swarm/shared_images.h"
#include "runtime/swarm/swarm_parts.h"
#include "runtime/swarm/usage_orders.h"
#include "runtime/volumes/node_volume_store.h"
#include "runtime/wire/grpc_session_wire.h"

namespace skein {

class AgentServices {
 public:
  // Reads the node's keys. `lock`: the data key, if it is open already. `parts` and `role` outlive the result.
  static Result<std::shared_ptr<AgentServices>> open(const SwarmParts& parts, RoleDriver& role,
                                                     std::shared_ptr<KeyLock> lock);
  // `found`: the tasks that exist on this machine. Everything below REQUIRES this call.
  using WriteBackup = std::function<Result<void>(const std::string& file)>;  // the manager's; any thread
  void start(const NodeFile& file, std::vector<FoundContainer> found, WriteBackup write_backup);
  void start_watches(const NodeFile& file);
  // Call both, in this order, and stop the manager half in between. Containers keep running.
  void stop_watches();
  void stop();

  // Any thread.
  std::shared_ptr<Gateway> gateway() const { return system_->gateway(); }  // null unless a manager
  std::shared_ptr<const Credentials> credentials() const { return identity_->credentials(); }
  const std::shared_ptr<SharedImages>& shared_images() const { return shared_images_; }
  ImageExchange& image_exchange() { return image_exchange_; }
  void announce_shutdown() { system_->announce_shutdown(); }

  NodeSystem& system() { return *system_; }
  NodeIdentity& identity() { return *identity_; }
  void renew_certificate() { renewal_.renew_now(); }
  Result<KeyLock*> key_lock();                                             // creates the data key of a new manager
  const std::shared_ptr<KeyLock>& open_key_lock() const { return lock_; }  // null: there is no data key
  void remove_data_key();

 private:
  AgentServices(const SwarmParts& parts, RoleDriver& role, std::shared_ptr<KeyLock> lock,
                std::unique_ptr<NodeIdentity> identity);
  NodeDescription description() const;
  void show_description();
  void look_at_host_later();

  const SwarmParts& parts_;
  RoleDriver& role_;
  std::shared_ptr<KeyLock> lock_;  // while a manager
  const std::unique_ptr<NodeIdentity> identity_;
  GrpcSessionWire sessions_{[this] { return credentials(); }};
  std::unique_ptr<NodeVolumeStore> volumes_;
  std::unique_ptr<NodeSystem> system_;
  const std::shared_ptr<SharedImages> shared_images_ =
      std::make_shared<SharedImages>(parts_.images, [this] { return gateway(); });
  ImageExchange image_exchange_{{parts_.images, *shared_images_, parts_.clock, [this] { return credentials(); },
                                 [this] { return role_.status().get()->file; }}};
  NodeLogOrders logs_{parts_.executor.directory(), parts_.images};
  UsageOrders usage_orders_{logs_, parts_.usage};
  ApiOrders orders_{usage_orders_, parts_.connect};
  EnrollClient enroll_;
  CertificateSource certificates_{{*identity_, enroll_, role_, parts_.clock, [this] { return gateway(); }}};
  Renewal renewal_;
  RemovalWatch removal_watch_{
      {*identity_, enroll_, role_, [this](const Refusal& why) { sessions_.refuse_sessions(why); }}};
  bool is_behind_nat_ = false, has_listen_address_ = false;  // set by start()
  std::string disk_trouble_;                                 // used by jobs of describer_ only
  // Not the effects' thread, which hangs if the disk does. One job at a time, so the newest description is shown last.
  WorkPool describer_{1};
  ImageExpiry image_expiry_{parts_, [this](const ImageReferences& asked) { return image_exchange_.unneeded(asked); }};
  OutputEraser output_eraser_{parts_, [this] { describer_.post([this] { show_description(); }); }};
  OutputExpiry output_expiry_{[this] { return gateway(); }, parts_.clock};
  std::unique_ptr<DiskWatch> disk_watch_;
  std::unique_ptr<RestoreWatch> restore_watch_;
};

}  // namespace skein
