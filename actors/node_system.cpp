#include "actors/node_system.h"

#include <caf/actor_system.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <future>
#include <mutex>
#include <thread>

#include "actors/agent/agent_actor.h"
#include "actors/agent/network_attachments.h"
#include "actors/agent/session_actor.h"
#include "actors/agent/volumes_actor.h"
#include "actors/base/caf_system.h"
#include "actors/base/problem_messages.h"
#include "actors/manager/local_endpoint.h"
#include "actors/manager/manager_actors.h"
#include "actors/manager/manager_gateway.h"
#include "actors/node_actors_shared.h"
#include "events/base/check.h"
#include "events/domain/stamp.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAttachTime{20};  // Docker's

}  // namespace

class NodeSystem::Impl final : public SwarmAttachments, public std::enable_shared_from_this<NodeSystem::Impl> {
 public:
  explicit Impl(NodeParts parts)
      : parts_{std::move(parts)},
        shared_{parts_.actors->shared()},
        attached_{shared_->attached ? shared_->attached() : std::vector<AttachedContainer>{}} {}

  void start();
  Result<void> start_manager(ManagerParts parts);
  void hand_over() {
    if (manager_) manager_->hand_over();
  }
  void stop_manager();
  void leave() { caf::anon_send(session_, LeaveSwarm{}); }
  void announce_shutdown();
  void show(NodeDescription now);
  void show_problems(ProblemList all) {
    caf::anon_send(caf::actor_cast<OwnProblemsTaker>(session_),
                   OwnProblems{std::make_shared<const ProblemList>(std::move(all))});
  }
  void follow_containers();
  void follow_accesses();
  Result<std::vector<TaskNetwork>> join_networks(const AttachedContainer& container) override;
  std::vector<Network> node_networks_of(const TaskId& container) const override {
    return attached_.node_networks_of(container.str());
  }
  void set_aliases(const AttachedContainer& container) override {
    if (attached_.set_aliases(container)) tell_hello();
  }
  void leave_networks(const TaskId& container) override {
    if (attached_.forget(container.str())) tell_hello();
  }
  void stop();
  wire::AgentHello hello() const;
  void tell_hello();

  std::shared_ptr<Gateway> gateway() const {
    const std::lock_guard lock{mutex_};
    return gateway_;
  }
  std::shared_ptr<ManagerEndpoint> endpoint() const {
    const std::lock_guard lock{mutex_};
    return endpoint_;
  }

 private:
  NodeParts parts_;
  const std::shared_ptr<NodeActors::Shared> shared_;
  NetworkAttachments attached_;
  caf::actor_system& system_ = shared_->system;
  const MeshActor mesh_ = shared_->mesh;
  AgentActor agent_;
  VolumeOrderTaker volumes_;  // null without a store
  SessionActor session_;
  std::unique_ptr<ManagerActors> manager_;  // while a manager

  std::mutex telling_;        // taken before mutex_
  mutable std::mutex mutex_;  // guards those below, parts_.description, and session_ until it is set
  std::string manager_addr_;  // empty: no manager
  bool shuts_down_ = false;
  std::shared_ptr<Gateway> gateway_;
  std::shared_ptr<ManagerEndpoint> endpoint_;
  bool stopped_ = false;
};

void NodeSystem::Impl::start() {
  const auto world =
      std::make_shared<const World>(World{parts_.clock, parts_.make_rng, [](const std::string&) -> Result<Payload> {
                                            return Refusal{Errc::not_found, "payloads exist only on managers"};
                                          }});
  const auto on_true_to = [weak = weak_from_this()](std::uint64_t index) {  // the mesh outlives this
    const auto self = weak.lock();
    if (!self) return;
    const std::lock_guard lock{self->mutex_};
    if (self->session_) caf::anon_send(self->session_, MeshIsTrue{index});
  };
  caf::anon_send(mesh_, MeshSwarm{parts_.node_id, std::exchange(parts_.found_sandboxes, {}), on_true_to});
  agent_ = spawn_agent(system_, {std::exchange(parts_.found, {}), parts_.executor, mesh_, world});
  parts_.executor->on_exit(
      [agent = agent_](ContainerExit exit) { caf::anon_send(agent, ContainerExited{std::move(exit)}); });
  if (parts_.volumes != nullptr) volumes_ = spawn_volumes(system_, {parts_.node_id, parts_.volumes, world});
  wire::AgentHello first = hello();
  const std::lock_guard lock{mutex_};
  session_ = spawn_session(system_, {parts_.node_id, std::move(first), parts_.sessions, parts_.managers, parts_.on_news,
                                     AgentSession{agent_}, NetworkFollower{mesh_}, world, parts_.logs,
                                     [this](const wire::AttachAnswer& answer) { attached_.answered(answer); },
                                     parts_.catalog, parts_.access, parts_.ignored_managers, volumes_, parts_.entry});
  if (shared_->tunnel) caf::anon_send(shared_->tunnel, ReportPathsTo{caf::actor_cast<OwnPathsTaker>(session_)});
  follow_containers();
  follow_accesses();
  shared_->set_swarm(weak_from_this());
}

void NodeSystem::Impl::follow_accesses() {
  if (parts_.access == nullptr) return;
  parts_.access->report_to([session = session_](std::shared_ptr<const wire::AccessReport> report) {
    caf::anon_send(session, ReportAccesses{std::move(report)});
  });
}

// What changed before this is in the complete report.
void NodeSystem::Impl::follow_containers() {
  if (parts_.catalog == nullptr) return;
  parts_.catalog->joined(parts_.node_id);
  const auto report = [session = session_](CatalogReport changed) {
    caf::anon_send(session, OwnContainersChanged{std::move(changed)});
  };
  parts_.catalog->report_to(report);
  report(parts_.catalog->own_containers());
}

wire::AgentHello NodeSystem::Impl::hello() const {
  const std::lock_guard lock{mutex_};
  wire::AgentHello hello;
  *hello.mutable_description() = parts_.description;
  hello.set_addr(parts_.addr);
  hello.set_manager_addr(manager_addr_);
  hello.set_shuts_down(shuts_down_);
  for (AttachedContainer& container : attached_.all()) *hello.add_attached() = std::move(container);
  return hello;
}

// The leader takes each hello as complete, so an older one must not be sent after a newer one.
void NodeSystem::Impl::tell_hello() {
  const std::lock_guard lock{telling_};
  caf::anon_send(session_, HelloChanged{hello()});
}

void NodeSystem::Impl::announce_shutdown() {
  {
    const std::lock_guard lock{mutex_};
    shuts_down_ = true;
  }
  tell_hello();
}

void NodeSystem::Impl::show(NodeDescription now) {
  {
    const std::lock_guard lock{mutex_};
    if (same(now, parts_.description)) return;
    parts_.description = std::move(now);
  }
  tell_hello();
}

Result<void> NodeSystem::Impl::start_manager(ManagerParts parts) {
  CHECK(!manager_, "this node is already a manager");
  Result<std::unique_ptr<ManagerActors>> group{std::unique_ptr<ManagerActors>{}};
  const std::string addr = parts.addr;
  on_own_thread([&] {
    group = ManagerActors::start(
        system_, {parts_.node_id, std::move(parts), parts_.clock, parts_.make_rng, session_, parts_.give_up});
  });
  if (!group) return group.refusal();
  manager_ = std::move(*group);
  {
    const std::lock_guard lock{mutex_};
    manager_addr_ = addr;
  }
  tell_hello();
  caf::anon_send(session_, EndpointChanged{make_endpoint(manager_->handles(), nullptr)});
  manager_->wait_until_folded();
  const std::lock_guard lock{mutex_};
  gateway_ = make_gateway(manager_->handles(), shared_from_this());
  endpoint_ = make_endpoint(manager_->handles(), shared_from_this());
  return {};
}

Result<std::vector<TaskNetwork>> NodeSystem::Impl::join_networks(const AttachedContainer& container) {
  std::future<Result<NetworkAttachments::Networks>> given = attached_.request(container);
  tell_hello();
  if (given.wait_for(kAttachTime) == std::future_status::ready) return given.get();
  attached_.withdraw(container.id());
  tell_hello();
  const std::string what = container.networks().empty()
                               ? "Could not leave its networks"
                               : "Could not attach to network " + container.networks(0).network_id();
  return Refusal{Errc::unavailable, what + ": no answer from the leader"};
}

void NodeSystem::Impl::stop_manager() {
  if (!manager_) return;
  {
    const std::lock_guard lock{mutex_};
    gateway_.reset();
    endpoint_.reset();
    manager_addr_.clear();
  }
  manager_->hand_over();
  tell_hello();
  caf::anon_send(session_, EndpointChanged{nullptr});
  manager_->end();
  manager_->wait_ended();
  manager_.reset();
}

void NodeSystem::Impl::stop() {
  if (std::exchange(stopped_, true)) return;
  attached_.close();
  stop_manager();
  parts_.executor->on_exit([](const ContainerExit&) {});
  if (parts_.catalog != nullptr) parts_.catalog->report_to({});
  if (parts_.access != nullptr) parts_.access->report_to({});
  if (shared_->tunnel) caf::anon_send(shared_->tunnel, ReportPathsTo{});
  caf::anon_send_exit(session_, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(agent_, caf::exit_reason::user_shutdown);
  if (volumes_) caf::anon_send_exit(volumes_, caf::exit_reason::user_shutdown);
  system_.await_all_actors_done();  // those of NodeActors are hidden from this count
}

std::unique_ptr<NodeSystem> NodeSystem::start(NodeParts parts) {
  std::shared_ptr<Impl> impl;
  on_own_thread([&] {
    impl = std::make_shared<Impl>(std::move(parts));
    impl->start();
  });
  return std::unique_ptr<NodeSystem>{new NodeSystem(std::move(impl))};
}

NodeSystem::~NodeSystem() { stop(); }
Result<void> NodeSystem::start_manager(ManagerParts parts) { return impl_->start_manager(std::move(parts)); }
void NodeSystem::hand_over() { impl_->hand_over(); }
void NodeSystem::stop_manager() { impl_->stop_manager(); }
std::shared_ptr<Gateway> NodeSystem::gateway() const { return impl_->gateway(); }
std::shared_ptr<ManagerEndpoint> NodeSystem::endpoint() const { return impl_->endpoint(); }
void NodeSystem::leave() { impl_->leave(); }
void NodeSystem::announce_shutdown() { impl_->announce_shutdown(); }
void NodeSystem::show(NodeDescription now) { impl_->show(std::move(now)); }
void NodeSystem::show_problems(ProblemList all) { impl_->show_problems(std::move(all)); }
void NodeSystem::stop() { impl_->stop(); }

}  // namespace skein
