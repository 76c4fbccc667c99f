#include "actors/rehearsal/rehearsal.h"

#include <algorithm>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <optional>
#include <utility>

#include "actors/base/caf_system.h"
#include "actors/manager/local_endpoint.h"
#include "actors/manager/manager_actors.h"
#include "actors/manager/manager_gateway.h"
#include "actors/rehearsal/copied_manager.h"
#include "actors/rehearsal/simulated_nodes.h"
#include "events/domain/file.h"
#include "events/domain/file_versions.h"
#include "events/store/memory_log.h"

namespace skein {
namespace {

// A log that begins after a snapshot, and holds only what is said from then on.
class CopiedLog final : public MemoryLog {
 public:
  explicit CopiedLog(const Snapshot& state) {
    const LogPosition at{LogIndex{state.index()}, Term{state.term()}, state.at_ns(), state.record_digest()};
    AppendGroup beginning;
    beginning.restart_after = at;
    beginning.hard_state = HardState{at.term, {}, at.index, {}};
    CHECK(append(beginning) && skein::save_snapshot(*this, state), "cannot write the rehearsal's log");
  }
  Result<Payload> payload(const std::string& digest) const override {
    if (Result<Payload> own = MemoryLog::payload(digest)) return own;
    const std::shared_ptr<const Learned> learned = learned_.load();
    const auto known = learned->find(digest);
    Payload stand_in;
    stand_in.set_digest(digest);
    stand_in.set_data(known != learned->end() ? *known->second : Rehearsal::kNotCopied);
    return stand_in;
  }
  bool has(const std::string& digest) const { return learned_.load()->contains(digest) || MemoryLog::payload(digest); }
  // The salt is unknown, so this is no payload that the log would accept.
  void learn(const std::string& digest, const std::string& data) {
    std::shared_ptr<const Learned> before = learned_.load();
    std::shared_ptr<Learned> after;
    do {
      after = std::make_shared<Learned>(*before);
      after->emplace(digest, std::make_shared<const std::string>(data));
    } while (!learned_.compare_exchange_strong(before, after));
  }

 private:
  using Learned = std::map<std::string, std::shared_ptr<const std::string>>;  // data by digest
  std::atomic<std::shared_ptr<const Learned>> learned_{std::make_shared<const Learned>()};
};

// The contents that the copy's leader will compare the data of an update with, except for those of another size.
std::vector<std::string> contents_to_learn(const View& view, const File& file, const file::Update& update) {
  if (!update.compare_with.empty()) return {update.compare_with};
  const std::vector<ServicePtr> all = view.services();
  std::vector<const Service*> services;
  services.reserve(all.size());
  for (const ServicePtr& service : all) services.push_back(service.get());
  const std::size_t size = update.relabel.data->size();
  std::vector<std::string> contents = file_versions::comparable(*view.kept_contents(), file, services, size);
  if (file.spec().payload_size() != size) contents.erase(contents.begin());
  return contents;
}

// This manager has no agent of its own: all nodes are simulated alike.
SessionActor::behavior_type no_session(SessionActor::pointer /*self*/) {
  return {[](const FromManager&) {},   [](const SessionEnded&) {},    [](const Reports&) {},
          [](const HelloChanged&) {},  [](const EndpointChanged&) {}, [](const LookForLeader&) {},
          [](LeaveSwarm) {},           [](const MeshIsTrue&) {},      [](const SessionTick&) {},
          [](const ReadLogs&) {},      [](const GiveLogCredit&) {},   [](const OwnContainersChanged&) {},
          [](const ReportAccesses&) {}};
}

PeersPtr managers_in(const Snapshot& state, const std::string& leader) {
  auto now = std::make_shared<PeersNow>();
  now->term = next(Term{state.term()});
  now->leader = leader;
  for (const Node& node : state.nodes())
    if (node.role() == MANAGER) now->peers.push_back({node.id(), node.manager().addr(), true, true, true});
  return now;
}

}  // namespace

std::shared_ptr<EventLog> copied_log(const Snapshot& state) { return std::make_shared<CopiedLog>(state); }

ManagerArgs copied_manager(caf::actor_system& system, const Snapshot& state, const std::string& node_id) {
  ManagerArgs manager;
  manager.node_id = node_id;
  manager.parts.force_new_cluster = true;  // this log has one copy; `managers` keeps the others in their place
  manager.parts.logs_problems = false;
  manager.managers = managers_in(state, node_id);
  manager.session = system.spawn(no_session);
  return manager;
}

std::vector<NodePtr> ready_nodes(const Snapshot& state) {
  std::vector<NodePtr> nodes;
  for (const Node& node : state.nodes())
    if (node.status().state() == NodeStatus::READY) nodes.push_back(std::make_shared<const Node>(node));
  return nodes;
}

class Rehearsal::Impl {
 public:
  explicit Impl(Args args) : args_{std::move(args)} {
    on_own_thread([&] { start(); });
  }
  ~Impl() {
    nodes_.reset();
    if (manager_) manager_->end();
    caf::anon_send_exit(session_, caf::exit_reason::user_shutdown);
    if (manager_) manager_->wait_ended();
  }
  std::shared_ptr<Gateway> gateway() const { return gateway_; }
  CopiedLog& log() const { return *log_; }

 private:
  void start();

  const Args args_;
  const std::shared_ptr<CopiedLog> log_ = std::make_shared<CopiedLog>(*args_.state);
  SystemConfig config_;
  caf::actor_system system_{config_};
  SessionActor session_;
  std::unique_ptr<ManagerActors> manager_;
  std::unique_ptr<SimulatedNodes> nodes_;
  std::shared_ptr<Gateway> gateway_;
};

void Rehearsal::Impl::start() {
  ManagerArgs manager = copied_manager(system_, *args_.state, args_.node_id);
  session_ = manager.session;
  manager.parts.log = log_;
  manager.clock = args_.clock;
  manager.make_rng = args_.make_rng;
  manager.give_up = args_.give_up;
  Result<std::unique_ptr<ManagerActors>> group = ManagerActors::start(system_, std::move(manager));
  CHECK(group, "cannot read the rehearsal's log");
  manager_ = std::move(*group);
  manager_->wait_until_folded();
  nodes_ = std::make_unique<SimulatedNodes>(make_endpoint(manager_->handles(), nullptr), ready_nodes(*args_.state),
                                            *args_.clock);
  gateway_ = make_rehearsal_gateway(manager_->handles());
}

Rehearsal::Rehearsal(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Rehearsal::~Rehearsal() = default;
std::shared_ptr<Gateway> Rehearsal::gateway() const { return impl_->gateway(); }

Result<void> Rehearsal::learn_contents(const Command& command, const Compare& compare) const {
  if (!command.relabel_secret().has_data() && !command.relabel_config().has_data()) return {};
  const file::Update update = file::update_in(command);
  FilePtr file;
  std::vector<std::string> contents;
  gateway()->read([&](const View& view) {
    file = view.object(aggregate_of(command), update.id).as<File>();
    if (file && view.cluster()) contents = contents_to_learn(view, *file, update);
  });
  for (const std::string& content : contents) {
    if (impl_->log().has(content)) {
      if (file::same_data(impl_->log().payload(content)->data(), *update.relabel.data)) break;
      continue;
    }
    const Result<bool> same = compare(command.has_relabel_secret(), *file, content, *update.relabel.data);
    if (!same) return same.refusal();
    if (!*same) continue;
    impl_->log().learn(content, *update.relabel.data);
    break;
  }
  return {};
}

bool has_pending_refresh(const View& view) {
  const file_versions::FindFile find = [&view](bool secret, const std::string& id) {
    return (secret ? view.secret(id) : view.config(id)).get();
  };
  return std::ranges::any_of(view.services(),
                             [&](const ServicePtr& service) { return file_versions::due_since(*service, find) != 0; });
}

Result<std::unique_ptr<Rehearsal>> Rehearsal::start(Args args) {
  const View view = View::from_snapshot(*args.state);
  const NodePtr leader = view.node(args.node_id);
  if (!leader || leader->role() != MANAGER)
    return Refusal{Errc::failed_precondition, "node " + args.node_id + " was not a manager at that time"};
  return std::unique_ptr<Rehearsal>{new Rehearsal{std::make_unique<Impl>(std::move(args))}};
}

}  // namespace skein
