#include "runtime/swarm/swarm_membership.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>

#include "actors/plan/node/swarm_news.h"
#include "events/raft/membership.h"
#include "events/store/journaled_log.h"
#include "events/store/position_file.h"
#include "runtime/containers/standalone/standing_sandboxes.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/swarm/backup.h"
#include "runtime/swarm/swarm_log.h"
#include "runtime/wire/enroll/swarm_enroller.h"
#include "runtime/wire/revocations.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kRoleRetry{5};
constexpr std::chrono::seconds kHostLook{20};  // Swarm's: memory, processors and the host's name may change
constexpr int kLogTries = 500;

bool same_managers(const std::vector<wire::ManagerAddress>& a, const std::vector<wire::ManagerAddress>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const auto& x, const auto& y) { return x.node_id() == y.node_id() && x.addr() == y.addr(); });
}

// The next log in this place is another one, which begins at its first record.
void forget_position(const std::string& dir) {
  if (Result<void> gone = PositionFile::remove(position_file_of(dir)); !gone)
    spdlog::error("log: cannot remove position file error={:?}", gone.refusal().text);
}

}  // namespace

// In the order in which it opens; ends in reverse.
struct SwarmMembership::ManagerHalf {
  std::shared_ptr<JournaledLog> log;
  std::shared_ptr<SegmentStore> segments;
  std::shared_ptr<LogHeads> heads;
  std::unique_ptr<ManagerKeys> keys;
  std::shared_ptr<Revocations> revocations = std::make_shared<Revocations>();
  std::unique_ptr<GrpcPeerWire> peers;
  std::unique_ptr<WireServer> server;
};

Result<std::shared_ptr<SwarmMembership>> SwarmMembership::open(MembershipParts parts, std::vector<FoundContainer> found,
                                                               const std::string& unlock_key, LogStart start) {
  Result<std::optional<NodeFile>> file = read_node_file(parts.dir + "/node.json");
  if (!file) return file.refusal();
  if (!*file) return Refusal{Errc::fault, parts.dir + "/node.json is missing"};
  std::shared_ptr<SwarmMembership> stay{new SwarmMembership(std::move(parts), **file)};
  if (Result<void> begun = stay->begin(std::move(found), unlock_key, start); !begun) return begun.refusal();
  return stay;
}

SwarmMembership::SwarmMembership(MembershipParts parts, NodeFile file)
    : parts_{std::move(parts)}, file_{std::move(file)} {}

SwarmMembership::~SwarmMembership() { stop(); }

Result<void> SwarmMembership::begin(std::vector<FoundContainer> found, const std::string& unlock_key, LogStart start) {
  if (Result<void> opened = open_identity(unlock_key); !opened) return opened;
  sessions_ = std::make_unique<GrpcSessionWire>([this] { return identity_->credentials(); });
  start_system(std::move(found));
  if (credentials()->self.role == MANAGER)
    if (Result<void> managing = begin_managing(start); !managing) return managing;
  identity_->on_change([this](const std::shared_ptr<const Credentials>&) {
    show_description();
    const std::lock_guard lock{mutex_};
    retired_ = false;
    wake_.notify_all();
  });
  start_renewal();
  watch_disk();
  role_thread_ = std::thread{[this] { follow_role(); }};
  if (gives_way()) restore_thread_ = std::thread{[this] { watch_former_managers(); }};
  if (const NodeFile own = file(); !own.restore && !own.original_addr.empty())
    restore_thread_ = std::thread{[this] { watch_original(); }};
  return {};
}

// A manager's own key may hang on its data key (runtime/identity/key_lock.h).
Result<void> SwarmMembership::open_identity(const std::string& unlock_key) {
  if (std::filesystem::exists(parts_.dir + "/data.key")) {
    Result<std::unique_ptr<KeyLock>> lock = KeyLock::open(parts_.dir, unlock_key);
    if (!lock) return lock.refusal();
    lock_ = std::move(*lock);
  }
  Result<std::unique_ptr<NodeIdentity>> identity =
      NodeIdentity::open(parts_.dir + "/certificates", lock_ ? lock_->pass_phrase() : std::string{});
  if (!identity) return identity.refusal();
  identity_ = std::move(*identity);
  return {};
}

void SwarmMembership::start_system(std::vector<FoundContainer> found) {
  NodeParts node;
  node.node_id = file_.node_id;
  node.addr = file_.data_path_addr;  // managers are found by file_.manager_addr
  node.executor = &parts_.executor;
  node.plane = &parts_.plane;
  node.logs = &logs_;
  node.catalog = parts_.catalog;
  node.access = parts_.access;
  node.clock = &parts_.clock;
  node.make_rng = parts_.make_rng;
  node.description = description();
  node.found_sandboxes = standing_sandboxes(parts_.executor.directory());
  node.attached = standing_attachments(parts_.executor.directory());
  std::erase_if(found, [this](const FoundContainer& one) {  // no task: the agent would remove it
    const Result<ContainerRecord> container = parts_.executor.directory().of_task(one.task.str());
    return container && is_standalone(*container);
  });
  node.found = std::move(found);
  node.sessions = sessions_.get();
  node.managers = file_.managers;
  node.ignored_managers = ignored_managers();
  node.on_news = [this](const wire::SwarmNews& news) { hear(news); };
  node.give_up = parts_.give_up;
  system_ = NodeSystem::start(std::move(node));
}

NodeDescription SwarmMembership::description() const {
  NodeDescription now = parts_.describe();
  const std::shared_ptr<const Credentials> mine = credentials();
  *now.mutable_tls() = tls_info_of(mine->cert_pem, mine->roots_pem);
  return now;
}

void SwarmMembership::show_description() {
  const std::lock_guard lock{showing_};  // the newest is shown last
  NodeDescription now = description();
  now.set_disk_trouble(disk_trouble_);
  system_->show(std::move(now));
}

void SwarmMembership::watch_disk() {
  const std::string data_root = std::filesystem::path{parts_.dir}.parent_path();
  disk_watch_ = std::make_unique<DiskWatch>(data_root, [this](const std::string& trouble) {
    {
      const std::lock_guard lock{showing_};
      disk_trouble_ = trouble;
    }
    show_description();
  });
}

void SwarmMembership::stop() {
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(ending_, true)) return;
  }
  wake_.notify_all();
  disk_watch_.reset();
  enroll_.stop();
  shared_images_->stop();
  if (role_thread_.joinable()) role_thread_.join();
  if (restore_thread_.joinable()) restore_thread_.join();
  if (half_ && system_) system_->hand_over();
  if (half_ && half_->server) half_->server->stop();
  if (half_) half_->heads->stop();
  if (system_) system_->stop();
  renewal_.reset();
  release_log();
}

// Whoever comes after opens the same files: calls that still read the log are over in a moment.
void SwarmMembership::release_log() {
  if (!half_) return;
  half_->heads->stop();
  half_->log->close();
  const std::weak_ptr<JournaledLog> log = half_->log;
  {
    const std::lock_guard guard{mutex_};
    log_.reset();
    heads_.reset();
  }
  half_.reset();
  for (int tries = 0; !log.expired() && tries < kLogTries; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
}

// ---- managing ------------------------------------------------------------------------------------------------------

Result<void> SwarmMembership::begin_managing(LogStart start) {
  auto half = std::make_unique<ManagerHalf>();
  Result<std::unique_ptr<JournaledLog>> log = open_log();
  if (!log) return log.refusal();
  half->log = std::move(*log);
  half->segments = open_segments(*half->log);
  half->heads = open_heads(*half);
  half->keys = std::make_unique<ManagerKeys>(ManagerKeys::Parts{*half->log, *lock_, *identity_});
  half->peers = std::make_unique<GrpcPeerWire>([this] { return identity_->credentials(); }, file().manager_addr);
  half->peers->introduce(managers());
  if (Result<void> serving = serve(*half); !serving) return serving;
  if (start == LogStart::found_anew)
    if (Result<void> restored = begin_restored(*half->log, start); !restored) return restored;
  if (Result<void> started = system_->start_manager(manager_parts(*half, start)); !started) return started;
  gateway()->read([&half](const View& view) { half->keys->begin(view); });
  half_ = std::move(half);
  half_->heads->begin();
  const std::lock_guard guard{mutex_};
  log_ = half_->log;
  heads_ = half_->heads;
  return {};
}

// One that a new cluster has left behind is kept, and another one begun.
Result<std::unique_ptr<JournaledLog>> SwarmMembership::open_log() {
  if (!lock_) {
    Result<std::unique_ptr<KeyLock>> lock = KeyLock::open(parts_.dir, {});
    if (!lock) return lock.refusal();
    lock_ = std::move(*lock);
  }
  LmdbLog::Options options;
  options.directory = parts_.dir + "/log";
  options.data_key = lock_->data_key();
  options.position_file = position_file_of(parts_.dir);
  options.owner = file().cluster_id + "/" + file().node_id;
  const IssuedAt certificate = credentials()->self.issued;
  for (;;) {
    Result<std::unique_ptr<JournaledLog>> log = JournaledLog::open(options);
    if (!log) return log;
    if (!is_left_behind(**log, certificate)) {
      if (Result<void> begun = begin_after(**log, certificate); !begun) return begun.refusal();
      return log;
    }
    log->reset();
    if (Result<void> kept = keep_log(); !kept) return kept.refusal();
  }
}

Result<void> SwarmMembership::keep_log() {
  const Result<std::string> kept = keep_aside(parts_.dir, parts_.clock.now());
  if (!kept) return kept.refusal();
  forget_position(parts_.dir);
  spdlog::warn(
      "swarm: this manager was excluded by --force-new-cluster or a restored backup; its own copy of the log is kept "
      "folder={:?}",
      *kept);
  return {};
}

// Without them questions about the past take longer, and nothing else is different.
std::shared_ptr<SegmentStore> SwarmMembership::open_segments(const EventLog& log) const {
  Result<std::unique_ptr<SegmentStore>> segments = SegmentStore::open(parts_.dir + "/history", lock_->data_key());
  Result<void> fit = segments ? (*segments)->keep_what_fits(log) : segments.refusal();
  if (fit) return std::move(*segments);
  spdlog::warn("history: cannot store past states, queries about the past take longer error={:?}", fit.refusal().text);
  return nullptr;
}

// Signs by a key that follows from the data key: that one is a manager's own, and lasts as long as its log.
std::shared_ptr<LogHeads> SwarmMembership::open_heads(const ManagerHalf& half) const {
  const NodeFile own = file();
  return std::make_shared<LogHeads>(LogHeads::Parts{half.log, half.segments, parts_.dir, lock_->data_key(),
                                                    own.cluster_id, own.node_id, [this] { return system_->gateway(); },
                                                    [this] { return identity_->credentials(); }, parts_.clock,
                                                    head_settings()});
}

ManagerParts SwarmMembership::manager_parts(const ManagerHalf& half, LogStart start) const {
  ManagerParts manager;
  manager.log = half.log;
  manager.segments = half.segments;
  manager.peers = half.peers.get();
  manager.addr = file().manager_addr;
  manager.restart_grace = parts_.restart_grace;
  manager.founding = start == LogStart::found;
  manager.force_new_cluster = start == LogStart::found_anew;
  manager.on_state = [keys = half.keys.get(), revocations = half.revocations](const View& view) {
    keys->restart(view);
    revocations->restart(view);
  };
  manager.on_change = [keys = half.keys.get(), revocations = half.revocations](const Change& change) {
    keys->follow(change);
    revocations->follow(change);
  };
  return manager;
}

Result<void> SwarmMembership::serve(ManagerHalf& half) {
  const auto gateway = [this] { return system_->gateway(); };
  CallerFilter filter;
  if (file().restore) filter = [this](const PeerIdentity& caller) { return filter_caller(caller); };
  Result<std::unique_ptr<WireServer>> server = WireServer::start(
      {file().listen_addr, [this] { return identity_->credentials(); }, [this] { return endpoint_for_others(); },
       std::make_shared<SwarmEnroller>(SwarmEnroller::Parts{gateway, parts_.clock}), half.revocations, parts_.clock,
       kWireVersions,
       [peers = half.peers.get()](const std::string& id, const std::string& addr) { peers->heard_at(id, addr); },
       shared_images_, half.heads, parts_.on_refused, filter});
  if (!server) return server.refusal();
  half.server = std::move(*server);
  return {};
}

void SwarmMembership::stop_managing() {
  system_->hand_over();
  half_->server->stop();
  half_->heads->stop();
  system_->stop_manager();
}

// The log is lost with it, so only if Raft does not count on it: false if this node was taken in again after `as_of`.
// But for one that a new cluster has left behind: the certificate is that one's.
bool SwarmMembership::end_managing(const IssuedAt& as_of) {
  stop_managing();
  const bool old = is_left_behind(*half_->log, as_of) || is_replaced(*half_->log);
  const bool counts = !old && raft::is_member_since(half_->log->hard_state().membership, as_of.index, file().node_id);
  release_log();
  if (counts) return false;
  if (Result<void> kept = old ? keep_log() : Result<void>{}; !kept) {
    spdlog::error("log: cannot move the old log, retrying error={:?}", kept.refusal().text);
    return false;
  }
  forget_position(parts_.dir);
  std::error_code error;
  std::filesystem::remove_all(parts_.dir + "/log", error);
  if (Result<void> ended = lock_->end(*identity_); !ended)
    spdlog::error("keys: cannot remove data key error={:?}", ended.refusal().text);
  lock_.reset();
  spdlog::info("swarm: role changed role=worker");
  return true;
}

// ---- what the swarm wishes -----------------------------------------------------------------------------------------

void SwarmMembership::hear(const wire::SwarmNews& news) {
  {
    const std::lock_guard lock{mutex_};
    if (news.has_role() && !news.warning().empty() && (!wishes_ || wishes_->warning() != news.warning()))
      spdlog::warn("swarm: the leader reports a problem reason={:?}", news.warning());
    if (!news.has_role() && !news.warning().empty() && std::exchange(why_no_leader_, news.warning()).empty())
      spdlog::warn("session: cannot reach a leader reason={:?}", news.warning());
    if (news.has_role()) why_no_leader_.clear();
    if (news.has_role()) wishes_ = news;
    if (renewal_) renewal_->follow(news);
    removed_ |= news.removed();
    attending_ |= news.has_role();  // only the leader says it
    std::vector<wire::ManagerAddress> managers = file_.managers;
    plan::learn_managers(managers, news);
    if (!same_managers(managers, file_.managers)) {
      file_.managers = std::move(managers);
      news_ = true;
    }
  }
  wake_.notify_all();
}

Result<void> SwarmMembership::founded() {
  {
    const std::lock_guard lock{mutex_};
    file_.founding = file_.restored = false;
  }
  return write_file();
}

// The newest is written last.
Result<void> SwarmMembership::write_file() {
  const std::lock_guard lock{writing_};
  return write_node_file(parts_.dir + "/node.json", file());
}

bool SwarmMembership::wait_attending(std::chrono::seconds at_most) {
  const auto deadline = std::chrono::steady_clock::now() + at_most;
  {
    std::unique_lock lock{mutex_};
    if (!wake_.wait_until(lock, deadline, [this] { return attending_ || ending_; })) return false;
  }
  const std::shared_ptr<Gateway> manager = gateway();
  while (manager && !manager->barrier()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{20});  // it waits to be added; nobody tells when
  }
  return true;
}

bool SwarmMembership::wait_addressed(std::chrono::seconds at_most) const {
  const auto deadline = std::chrono::steady_clock::now() + at_most;
  const std::shared_ptr<Gateway> manager = gateway();
  const NodeFile own = file();
  for (bool known = false; manager && std::chrono::steady_clock::now() < deadline;) {
    manager->read([&](const View& view) {
      const NodePtr node = view.node(own.node_id);
      known = node && node->manager().addr() == own.manager_addr;
    });
    if (known) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  return false;
}

void SwarmMembership::follow_role() {
  std::unique_lock lock{mutex_};
  while (!ending_) {
    const NodeRole role = removed_ || retired_ ? WORKER : credentials()->self.role;
    const bool changes = (role == MANAGER) != (half_ != nullptr);
    const PeerIdentity self = credentials()->self;
    if (half_ && half_->revocations->predates_demotion(self.node_id, self.issued)) renewal_->renew_now();
    if (std::exchange(news_, false)) {
      lock.unlock();
      if (half_) half_->peers->introduce(managers());
      if (Result<void> written = write_file(); !written)
        spdlog::error("swarm: cannot write node file error={:?}", written.refusal().text);
      lock.lock();
    } else if (retires_) {
      const IssuedAt as_of = *retires_;
      lock.unlock();
      const bool retired = !half_ || end_managing(as_of);
      lock.lock();
      retired_ = retired;
      retires_.reset();
      wake_.notify_all();
    } else if (half_ && is_left_behind(*half_->log, self.issued)) {
      lock.unlock();
      stop_managing();
      release_log();  // and another one is begun
      lock.lock();
    } else if (changes) {
      lock.unlock();
      const bool done = take_role(role);
      lock.lock();
      if (!done) wake_.wait_for(lock, kRoleRetry, [this] { return ending_; });
    } else if (wake_.wait_for(lock, kHostLook) == std::cv_status::timeout) {
      lock.unlock();
      show_description();
      lock.lock();
    }
  }
}

bool SwarmMembership::take_role(NodeRole role) {
  constexpr LogIndex kWhateverTheLogSays{std::numeric_limits<std::uint64_t>::max()};
  if (role != MANAGER) return end_managing({credentials()->self.issued.term, kWhateverTheLogSays});
  if (Result<void> managing = begin_managing(LogStart::resume); !managing) {
    spdlog::error("swarm: cannot become a manager yet, retrying error={:?}", managing.refusal().text);
    return false;
  }
  spdlog::info("swarm: role changed role=manager");
  return true;
}

// ---- facts ---------------------------------------------------------------------------------------------------------

bool SwarmMembership::attending() const {
  const std::lock_guard lock{mutex_};
  return attending_;
}

bool SwarmMembership::removed() const {
  const std::lock_guard lock{mutex_};
  return removed_;
}

std::string SwarmMembership::why_no_leader() const {
  const std::lock_guard lock{mutex_};
  return why_no_leader_;
}

std::shared_ptr<LogAudit> SwarmMembership::audit() const {
  const std::lock_guard lock{mutex_};
  return heads_;
}

NodeFile SwarmMembership::file() const {
  const std::lock_guard lock{mutex_};
  return file_;
}

std::vector<wire::ManagerAddress> SwarmMembership::managers() const { return file().managers; }

Result<void> SwarmMembership::backup(const std::string& to) {
  std::shared_ptr<JournaledLog> log;
  {
    const std::lock_guard guard{mutex_};
    log = log_;
  }
  if (!log) return Refusal{Errc::unavailable, "This node is not a swarm manager: there is nothing to back up"};
  return write_backup(parts_.dir, *log, to);
}

std::string SwarmMembership::unlock_key() const {
  const auto from = gateway();
  std::string payload;
  if (from)
    from->read([&payload](const View& view) { payload = view.cluster() ? view.cluster()->unlock_key_payload() : ""; });
  if (payload.empty()) return {};
  const Result<std::string> key = from->payload(payload);
  return key ? *key : std::string{};
}

void SwarmMembership::say_goodbye() { system_->leave(); }

}  // namespace skein
