// SwarmMembership: everything that runs on this machine from joining (or founding) a swarm until it leaves: its
// identity, its sessions, the actor system, and, while the node is a manager, the log, the server for other nodes and
// the way to the other managers.
//
// The manager half follows the role in the node's certificate: when the swarm wishes another role, the certificate is
// renewed (runtime/identity/renewal.h) and this begins or ends managing, while containers run on. What cannot begin now
// (a port in use) is tried again and told in the log.
// State on disk, all under `dir`: node.json, certificates/, and for managers data.key and log/.
// Threads: any at once; one of its own for changes of role and of the machine, and one after a restore.
// Errors: a damaged file is Errc::fault and named.
#pragma once
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "actors/node_system.h"
#include "events/store/journaled_log.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/logs/node_log_orders.h"
#include "runtime/identity/node_identity.h"
#include "runtime/identity/renewal.h"
#include "runtime/proof/log_heads.h"
#include "runtime/swarm/disk_watch.h"
#include "runtime/swarm/manager_keys.h"
#include "runtime/swarm/node_file.h"
#include "runtime/swarm/shared_images.h"
#include "runtime/wire/enroll/enroll_client.h"
#include "runtime/wire/grpc_peer_wire.h"
#include "runtime/wire/grpc_session_wire.h"
#include "runtime/wire/wire_server.h"

namespace skein {

// What a stay needs of the machine. References outlive it.
struct MembershipParts {
  std::string dir;
  CrunExecutor& executor;
  ImageStore& images;
  NetworkPlane& plane;
  const Clock& clock;
  std::function<std::unique_ptr<Rng>()> make_rng;
  std::function<NodeDescription()> describe;    // this machine as it is now, without its certificate; any thread
  std::function<void(const Refusal&)> give_up;  // the log can no longer be trusted or written
  std::chrono::seconds restart_grace{15};       // of nodes whose daemon was killed
  CatalogFeed* catalog = nullptr;
  AccessFeed* access = nullptr;
  HeadSettings heads = {};
  OnCertificateRefused on_refused = {};  // may be empty
};

// How a manager begins with its log.
enum class LogStart : unsigned char {
  resume,      // takes part again, or waits to be added by the others
  found,       // an empty log: this node is the first
  found_anew,  // the others are lost for good: go on alone with all there is
};

class SwarmMembership {
 public:
  // Over what is in parts.dir: node.json and certificates. `found`: containers of an earlier life.
  static Result<std::shared_ptr<SwarmMembership>> open(MembershipParts parts, std::vector<FoundContainer> found,
                                                       const std::string& unlock_key, LogStart start);
  ~SwarmMembership();
  SwarmMembership(const SwarmMembership&) = delete;
  SwarmMembership& operator=(const SwarmMembership&) = delete;

  std::shared_ptr<Gateway> gateway() const { return system_->gateway(); }  // nullptr unless a manager
  std::shared_ptr<LogAudit> audit() const;                                 // likewise
  NodeFile file() const;
  bool attending() const;  // a leader has spoken to this node since it began
  // The swarm has said that this node is none of it any more: it runs nothing and waits for leave.
  bool removed() const;
  std::string why_no_leader() const;          // empty: it has a leader, or has not been looking for long
  std::vector<std::string> warnings() const;  // about this node: from the leader, and about its restore
  std::shared_ptr<const Credentials> credentials() const { return identity_->credentials(); }
  std::vector<wire::ManagerAddress> managers() const;  // newest news

  Result<void> founded();  // the log has the cluster; after this has returned, a restart comes back to it
  // Until a manager that leads has taken this node in.
  bool wait_attending(std::chrono::seconds at_most);
  // Until the log says of this manager that it votes, and that others reach it where it is now.
  bool wait_addressed(std::chrono::seconds at_most) const;
  // The leader is told that this node leaves for good; waits a moment for that.
  void say_goodbye();
  NodeSystem& system() { return *system_; }    // for standalone containers on networks of the swarm
  Result<void> backup(const std::string& to);  // unavailable: this node is no manager
  // An image for a task of this node, from a manager that has it.
  Result<void> fetch_image(const std::string& reference) {
    return shared_images_->fetch(managers(), *credentials(), reference);
  }
  std::string unlock_key() const;  // of an auto-locked swarm, if this node is a manager; secret
  void stop();                     // containers run on

 private:
  struct ManagerHalf;

  SwarmMembership(MembershipParts parts, NodeFile file);
  Result<void> begin(std::vector<FoundContainer> found, const std::string& unlock_key, LogStart start);
  void start_system(std::vector<FoundContainer> found);
  Result<void> open_identity(const std::string& unlock_key);
  NodeDescription description() const;
  void show_description();
  void watch_disk();
  void start_renewal();
  Result<void> begin_managing(LogStart start);
  // swarm_restored.cpp
  Result<void> begin_restored(EventLog& log, LogStart& start);
  std::vector<std::string> ignored_managers() const;
  bool gives_way() const;
  HeadSettings head_settings() const;
  std::shared_ptr<ManagerEndpoint> endpoint_for_others();
  Result<void> filter_caller(const PeerIdentity& caller);
  void watch_former_managers();  // a thread's loop
  void watch_original();         // likewise

  Result<std::unique_ptr<JournaledLog>> open_log();
  Result<void> keep_log();
  std::shared_ptr<SegmentStore> open_segments(const EventLog& log) const;
  std::shared_ptr<LogHeads> open_heads(const ManagerHalf& half) const;
  ManagerParts manager_parts(const ManagerHalf& half, LogStart start) const;
  Result<void> serve(ManagerHalf& half);
  void stop_managing();
  bool end_managing(const IssuedAt& as_of);
  void release_log();
  void hear(const wire::SwarmNews& news);
  Result<void> write_file();
  Result<wire::Certificate> ask_for_certificate(const std::string& csr_pem);
  bool retire(const IssuedAt& as_of);
  Result<wire::Certificate> ask_managers(const std::string& csr_pem);
  Result<wire::Certificate> ask_elsewhere(const std::string& csr_pem);
  void follow_role();             // the thread's loop
  bool take_role(NodeRole role);  // false: not now

  const MembershipParts parts_;
  mutable std::mutex mutex_;  // file_, log_, and what is between them
  std::condition_variable wake_;
  NodeFile file_;
  bool news_ = false;       // file_ is to be written
  bool attending_ = false;  // the leader has spoken to this node
  bool removed_ = false;
  std::string why_no_leader_;
  bool original_leads_ = false;            // NodeFile::original_addr answers with a majority
  std::optional<wire::SwarmNews> wishes_;  // what the leader last said; it does so before renewal_ is there
  std::optional<IssuedAt> retires_;  // the role thread is to end the manager half: a worker's certificate waits for it
  bool retired_ = false;             // it has, and this node's certificate is to be replaced
  bool ending_ = false;
  std::shared_ptr<JournaledLog> log_;  // while a manager
  std::shared_ptr<LogHeads> heads_;    // likewise
  std::unique_ptr<KeyLock> lock_;      // likewise
  std::unique_ptr<NodeIdentity> identity_;
  std::unique_ptr<GrpcSessionWire> sessions_;
  std::unique_ptr<NodeSystem> system_;
  std::mutex writing_;        // serialises write_file(); lock it before mutex_
  std::mutex showing_;        // one description at a time
  std::string disk_trouble_;  // guarded by showing_
  std::unique_ptr<DiskWatch> disk_watch_;
  const std::shared_ptr<SharedImages> shared_images_ =
      std::make_shared<SharedImages>(parts_.images, [this] { return gateway(); });
  NodeLogOrders logs_{parts_.executor.directory(), parts_.images};
  std::unique_ptr<ManagerHalf> half_;  // the role thread's, after begin()
  EnrollClient enroll_;
  std::unique_ptr<Renewal> renewal_;
  std::thread role_thread_;
  std::thread restore_thread_;  // only after a restore, while there are former managers to ask
};

}  // namespace skein
