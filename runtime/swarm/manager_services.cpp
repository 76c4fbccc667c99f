#include "runtime/swarm/manager_services.h"
#include "runtime/acme/certificate_crypto.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "actors/manager/restored_manager.h"
#include "events/base/files.h"
#include "events/raft/membership.h"
#include "events/store/position_file.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/swarm/swarm_log.h"
#include "runtime/volumes/drill_volumes.h"
#include "runtime/wire/enroll/swarm_enroller.h"
#include "runtime/wire/listen_socket.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kLogReleaseTime{5};

void note_restored_volumes(const Volumes& volumes, const std::string& node_id, LogIndex last) {
  std::vector<std::string> present;
  for (const Volume& volume : volumes.list())
    if (!volume.anonymous) present.push_back(volume.name);
  volumes.absences().note_restore(node_id, last.value(), present);
}

// The log may know managers that node.json of the backup does not list yet.
void add_former_managers(const EventLog& log, const NodeFile& own, std::vector<wire::ManagerAddress>& former) {
  for (const RaftPeer& peer : managers_in(log)) {
    const auto is_it = [&](const wire::ManagerAddress& known) { return known.node_id() == peer.id(); };
    if (peer.id() == own.node_id || std::ranges::any_of(former, is_it)) continue;
    former.emplace_back().set_node_id(peer.id());
    former.back().set_addr(peer.addr());
  }
}

bool gives_way(const NodeFile& file) { return file.restore && file.restore->status.gives_way(); }

}  // namespace

// The next manager half opens the same files, which only one log can have open.
ManagerServices::~ManagerServices() {
  if (!log_) return;
  if (heads_) heads_->stop();
  server_.reset();
  log_->close();
  peers_.reset();
  keys_.reset();
  heads_.reset();
  segments_.reset();
  log_.reset();
  log_released_.wait_for(kLogReleaseTime);
}

Result<plan::LogFacts> ManagerServices::open_log(const NodeFile& file, const plan::Certified& certificate) {
  const Result<KeyLock*> lock = agent_.key_lock();
  if (!lock) return lock.refusal();
  lock_ = *lock;
  node_id_ = file.node_id;
  LmdbLog::Options options;
  options.directory = parts_.dir() + "/log";
  options.data_key = lock_->data_key();
  options.position_file = position_file_of(parts_.dir());
  options.owner = file.cluster_id + "/" + file.node_id;
  Result<std::unique_ptr<JournaledLog>> log = JournaledLog::open(options);
  if (!log) return log.refusal();
  const auto released = std::make_shared<std::promise<void>>();
  log_released_ = released->get_future();
  log_.reset(log->release(), [released](const JournaledLog* last) {
    delete last;
    released->set_value();
  });
  const plan::LogFacts facts = inspect(certificate);
  if (facts.left_behind) return facts;
  if (Result<void> begun = begin_after(*log_, {certificate.term, certificate.index}); !begun) return begun.refusal();
  return facts;
}

plan::LogFacts ManagerServices::inspect(const plan::Certified& certificate) const {
  const IssuedAt issued{certificate.term, certificate.index};
  const std::string members = log_->hard_state().membership;
  return {.left_behind = is_left_behind(*log_, issued),
          .replaced = is_replaced(*log_),
          .has_member = raft::is_member_since(members, issued.index, node_id_),
          .predates_demotion = revocations_->predates_demotion(node_id_, issued),
          .is_incomplete = log_->last() < issued.index &&
                           (members.empty() || !raft::MembershipHistory::parse(members).now().has(node_id_))};
}

// Without them questions about the past take longer, and nothing else is different.
std::shared_ptr<SegmentStore> ManagerServices::open_segments() const {
  Result<std::unique_ptr<SegmentStore>> segments = SegmentStore::open(parts_.dir() + "/history", lock_->data_key());
  Result<void> fit = segments ? (*segments)->keep_what_fits(*log_) : segments.refusal();
  if (fit) return std::move(*segments);
  spdlog::warn("history: cannot store past states, queries about the past take longer error={:?}", fit.refusal().text);
  discard_path(parts_.dir() + "/history");  // an erasure would not reach it
  return nullptr;
}

// The signing key is derived from the data key, which is a manager's own and lasts as long as its log. So a witness
// that has accepted a head of a restored copy would refuse those of the real manager.
std::shared_ptr<LogHeads> ManagerServices::open_heads(const NodeFile& file) const {
  HeadSettings settings = parts_.settings.heads;
  if (gives_way(file) || (file.restore && file.restore->status.mode == plan::RestoreMode::drill)) settings.urls.clear();
  return std::make_shared<LogHeads>(LogHeads::Parts{log_, segments_, parts_.dir(), lock_->data_key(), file.cluster_id,
                                                    file.node_id, [&agent = agent_] { return agent.gateway(); },
                                                    [&agent = agent_] { return agent.credentials(); }, parts_.clock,
                                                    std::move(settings)});
}

std::shared_ptr<ManagerEndpoint> ManagerServices::endpoint_for_others() const {
  const auto is_unconfirmed = [&role = role_] { return gives_way(role.status().get()->file); };
  if (!is_unconfirmed()) return agent_.system().endpoint();
  return unconfirmed_endpoint(agent_.system().endpoint(), is_unconfirmed);
}

Result<void> ManagerServices::listen(const NodeFile& file) {
  const bool is_first_start = file.restored || log_->last() == LogIndex{};
  if (auto there = is_first_start ? check_listen_address(file.listen_addr) : Result<void>{}; !there) return there;
  const auto credentials = [&agent = agent_] { return agent.credentials(); };
  const auto gateway = [&agent = agent_] { return agent.gateway(); };
  segments_ = open_segments();
  heads_ = open_heads(file);
  keys_ = std::make_unique<ManagerKeys>(ManagerKeys::Parts{*log_, *lock_, agent_.identity()});
  peers_ = std::make_unique<GrpcPeerWire>(credentials, file.manager_addr);
  peers_->introduce(file.managers);
  CallerFilter filter;
  if (file.restore)
    filter = [&role = role_](const PeerIdentity& caller) {
      Result<void> may;
      role.input([&](plan::RoleMachine& machine) { may = machine.admit_caller(certified(caller)); });
      return may;
    };
  port_ = agent_.image_exchange().yield_port();
  Result<std::unique_ptr<WireServer>> server = WireServer::start(
      {file.listen_addr, credentials, [this] { return endpoint_for_others(); },
       std::make_shared<SwarmEnroller>(SwarmEnroller::Parts{gateway, parts_.clock}), revocations_, parts_.clock,
       kWireVersions,
       [peers = peers_.get()](const std::string& id, const std::string& addr) { peers->heard_at(id, addr); },
       agent_.shared_images(), heads_, parts_.on_refused, filter});
  if (!server) return server.refusal();
  server_ = std::move(*server);
  return {};
}

Result<std::optional<RestoreNote>> ManagerServices::prepare_restored(const NodeFile& file) {
  RestoreNote note = *file.restore;
  if (file.restored) note_restored_volumes(parts_.executor.volumes(), file.node_id, log_->last());
  if (note.status.mode == plan::RestoreMode::replace) {
    if (Result<void> prepared = prepare_replacement(*log_, note.former, parts_.clock.now()); !prepared)
      return prepared.refusal();
    return std::optional<RestoreNote>{};
  }
  add_former_managers(*log_, file, note.former);
  const Result<Term> since = continue_apart(*log_, file.node_id, file.manager_addr, parts_.clock.now());
  if (!since) return since.refusal();
  note.status.since = *since;
  return std::optional{std::move(note)};
}

Result<void> ManagerServices::start(const NodeFile& file, plan::LogStart start) {
  ManagerParts manager;
  manager.log = log_;
  manager.segments = segments_;
  manager.peers = peers_.get();
  manager.addr = file.manager_addr;
  manager.restart_grace = parts_.settings.restart_grace;
  manager.founding = start == plan::LogStart::found;
  manager.force_new_cluster = start == plan::LogStart::found_anew;
  const bool is_drill = file.restore && file.restore->status.mode == plan::RestoreMode::drill;
  manager.drill_since = [since = is_drill ? file.restore->status.since.value() : noted_drill(parts_.dir())] {
    return since;
  };
  manager.archive_thread = [this](WorkPool::Job job) { archive_pool_.post(std::move(job)); };
  manager.signed_sizes = [heads = heads_.get()] { return heads->signed_sizes(); };
  acme_ = std::make_shared<acme::AcmeService>(
      acme::DnsPrograms{parts_.settings.dns_programs, parts_.dir() + "/acme-dns.log"});
  manager.certificates = std::make_shared<const CertificatePorts>(
      CertificatePorts{std::make_shared<acme::OpenSslCertificateCrypto>(), acme_});
  manager.alarms = alarms_ = std::make_shared<alarms::AlarmService>();
  manager.on_state = [keys = keys_.get(), revocations = revocations_](const View& view) {
    keys->restart(view);
    revocations->restart(view);
  };
  manager.on_change = [keys = keys_.get(), revocations = revocations_](const Change& change) {
    keys->follow(change);
    revocations->follow(change);
  };
  if (Result<void> started = agent_.system().start_manager(std::move(manager)); !started) return started;
  agent_.gateway()->read([this](const View& view) { keys_->begin(view); });
  heads_->begin();
  return {};
}

// The other managers must still reach this one while it hands over.
void ManagerServices::stop() {
  agent_.system().hand_over();
  if (server_) server_->stop();
  if (heads_) heads_->stop();
  if (acme_) acme_->stop();
  if (alarms_) alarms_->stop();
  archive_pool_.close();
  agent_.system().stop_manager();
}

}  // namespace skein
