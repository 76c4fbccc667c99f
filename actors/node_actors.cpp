#include "actors/node_actors.h"

#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <future>

#include "actors/agent/mesh_actor.h"
#include "actors/agent/tunnel_actor.h"
#include "actors/agent/volumes_actor.h"
#include "actors/engine/container_actor.h"
#include "actors/engine/engine_actor.h"
#include "actors/node_actors_shared.h"
#include "actors/plan/network/swarm_networks.h"

namespace skein {
namespace {

template <class Actor>
void end_and_wait(const Actor& actor) {
  const auto ended = std::make_shared<std::promise<void>>();
  const std::future<void> end = ended->get_future();
  caf::actor_cast<caf::abstract_actor*>(actor)->attach_functor([ended] { ended->set_value(); });
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  end.wait();
}

// Sends the message that `make` builds around a callback, and waits for that. A mesh that ends drops the callback.
template <class Value, class Make>
Result<Value> ask_mesh(const MeshActor& mesh, const Make& make) {
  auto promise = std::make_shared<std::promise<Result<Value>>>();
  std::future<Result<Value>> answer = promise->get_future();
  caf::anon_send(mesh, make([promise = std::move(promise)](Result<Value> it) { promise->set_value(std::move(it)); }));
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return engine_is_closed();
  }
}

}  // namespace

NodeActors::NodeActors() {
  on_own_thread([&] {
    shared_ = std::make_shared<Shared>();
    shared_->engine = spawn_engine(shared_->system);
  });
  shared_->client = std::make_unique<EngineClient>(shared_->engine);
}

NodeActors::~NodeActors() {
  stop_mesh();
  shared_->client->close();
  end_and_wait(shared_->engine);
  shared_->system.clock().cancel_all();  // a pending timer keeps its actor, and a detached actor's thread, alive
}

Engine& NodeActors::engine() { return *shared_->client; }

void NodeActors::start_mesh(MeshParts parts) {
  shared_->attached = std::move(parts.attached);
  MeshArgs args{parts.plane, std::move(parts.of_tasks)};
  args.on_state = [shared = shared_.get()](const auto& state) { shared->set_networks(state); };
  args.standalone = std::move(parts.of_standalone);
  args.node_id = std::move(parts.node_id);
  args.is_in_swarm = false;
  if (parts.tunnel != nullptr) {
    on_own_thread([&] { shared_->tunnel = spawn_tunnel(shared_->system, *parts.tunnel); });
    args.on_nodes = [tunnel = shared_->tunnel](const std::string& node_id, const auto& state) {
      caf::anon_send(tunnel, TunnelNetworks{node_id, state});
    };
    if (args.node_id.empty()) args.on_nodes({}, std::make_shared<const SwarmNetworks>());  // it may have been left
  }
  on_own_thread([&] { shared_->mesh = spawn_mesh(shared_->system, std::move(args)); });
  if (shared_->tunnel)
    caf::anon_send(shared_->tunnel, ReportDeadPathsTo{[mesh = shared_->mesh](std::set<std::string> node_ids) {
                     caf::anon_send(mesh, MeshDeadPaths{std::move(node_ids)});
                   }});
}

void NodeActors::stop_mesh() {
  if (shared_->mesh) end_and_wait(shared_->mesh);
  if (shared_->tunnel) end_and_wait(shared_->tunnel);
}

Result<SandboxSeen> NodeActors::attach(const WantedSandbox& sandbox) {
  return ask_mesh<SandboxSeen>(shared_->mesh, [&](auto done) {
    return MeshAttachStandalone{sandbox, std::move(done)};
  });
}

void NodeActors::detach(const TaskId& container) { caf::anon_send(shared_->mesh, MeshDetach{container}); }

Result<void> NodeActors::apply_networks() {
  return ask_mesh<void>(shared_->mesh, [](auto done) { return MeshSync{std::move(done), true}; });
}

Result<void> NodeActors::wait_for_networks() {
  return ask_mesh<void>(shared_->mesh, [](auto done) { return MeshSync{std::move(done), false}; });
}

void NodeActors::apply_networks_soon() { caf::anon_send(shared_->mesh, MeshApply{}); }

Result<void> NodeActors::clear_swarm_networks() {
  shared_->set_swarm({});
  caf::anon_send(shared_->mesh, MeshSwarm{});
  return wait_for_networks();
}

Result<std::vector<TaskNetwork>> NodeActors::join_networks(const AttachedContainer& container) {
  if (const auto swarm = shared_->swarm()) return swarm->join_networks(container);
  if (container.networks().empty()) return std::vector<TaskNetwork>{};
  return Refusal{Errc::not_found, "network " + container.networks(0).network_id() + " not found"};
}

std::vector<Network> NodeActors::node_networks_of(const TaskId& container) const {
  const auto swarm = shared_->swarm();
  return swarm ? swarm->node_networks_of(container) : std::vector<Network>{};
}

void NodeActors::set_aliases(const AttachedContainer& container) {
  if (const auto swarm = shared_->swarm()) swarm->set_aliases(container);
}

void NodeActors::leave_networks(const TaskId& container) {
  if (const auto swarm = shared_->swarm()) swarm->leave_networks(container);
}

bool NodeActors::is_in_swarm() const { return shared_->swarm() != nullptr; }
std::shared_ptr<const SwarmNetworks> NodeActors::swarm_networks() const { return shared_->networks(); }

void NodeActors::send_last_changes(const std::string& node_id, VolumeStore& store, const Clock& clock,
                                   const std::function<bool()>& goes_on) {
  const auto sent = std::make_shared<std::promise<void>>();
  const std::future<void> end = sent->get_future();
  const auto world = std::make_shared<const World>(World{&clock, {}, {}});
  VolumeOrderTaker volumes;
  on_own_thread([&] {
    volumes = spawn_volumes(shared_->system, {node_id, &store, world, [sent] { sent->set_value(); }});
  });
  while (end.wait_for(std::chrono::seconds{1}) != std::future_status::ready && goes_on()) {
  }
  end_and_wait(volumes);
}

}  // namespace skein
