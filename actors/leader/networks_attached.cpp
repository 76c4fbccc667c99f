#include "actors/leader/networks_state.h"

#include <utility>

#include "actors/base/origin.h"
#include "actors/plan/network/attached_addresses.h"
#include "actors/plan/network/freed_addresses.h"
#include "events/domain/node.h"

namespace skein::networks_actor {
namespace {

void answer(const ToAgentSink& to, const std::string& id, const Result<std::vector<TaskNetwork>>& networks,
            const std::vector<Network>& node_networks = {}) {
  if (!to) return;
  auto message = std::make_shared<wire::ToAgent>();
  wire::AttachAnswer& said = *message->mutable_attach_answer();
  said.set_id(id);
  if (networks) {
    *said.mutable_networks() = {networks->begin(), networks->end()};
    *said.mutable_node_networks() = {node_networks.begin(), node_networks.end()};
  } else {
    said.set_code(static_cast<std::uint32_t>(networks.refusal().code));
    said.set_text(networks.refusal().text);
  }
  to->put(std::move(message));
}

void log_attached(Self self, const std::string& node_id, AttachedContainer container, Reply reply) {
  const Origin origin = own_origin("networks", self->state.args.node_id, 0);
  auto decide = [container = std::move(container)](const Node& now, const DecideContext&) {
    return node::attach(now, container);
  };
  self->send(self->state.args.aggregates,
             AskAggregate{node_id, Ask<Node>{std::move(decide), origin, std::move(reply)}, Aggregate::node});
}

void attach(Self self, const AttachContainers& all, AttachedContainer container) {
  if (plan::must_wait(self->state.book, self->state.news, container)) {
    self->state.postponed[all.node_id].push_back({all.node_id, {std::move(container)}, all.answers});
    return look_at_leases(self);
  }
  const std::string id = container.id();
  const Result<std::vector<TaskNetwork>> networks =
      plan::attach(self->state.book, self->state.news, all.node_id, container);
  if (!networks) return answer(all.answers, id, networks);
  std::vector<TaskNetwork> told = plan::in_order_of(container, self->state.news, *networks);
  std::vector<Network> node_networks;
  for (const TaskNetwork& each : *networks)
    if (each.addresses().empty()) node_networks.push_back(*self->state.news.find_network(each.network_id()));
  *container.mutable_networks() = {networks->begin(), networks->end()};
  const auto on_outcome = [me = NetworksActor{self}, to = all.answers, holder = plan::attached_holder(all.node_id, id),
                           id, told = std::move(told),
                           node_networks = std::move(node_networks)](const Outcome& outcome) {
    if (outcome.code() == 0) return answer(to, id, told, node_networks);
    caf::anon_send(me, EndpointUnused{holder});
    answer(to, id, Refusal{static_cast<Errc>(outcome.code()), outcome.text()});
  };
  log_attached(self, all.node_id, std::move(container), on_outcome);
}

}  // namespace

void attach_postponed(Self self) {
  for (const auto& [node_id, waiting] : std::exchange(self->state.postponed, {}))
    for (const AttachContainers& one : waiting) attach(self, one, one.containers.front());
}

// `all` is complete: a container that was reported before, or is in the log, and is not in it has left the networks.
void attach_all(Self self, const AttachContainers& all) {
  self->state.postponed.erase(all.node_id);  // those that still wait are in `all`
  const std::set<std::string> gone = self->state.attached.named(all.node_id, all.containers);
  for (const AttachedContainer& container : all.containers) attach(self, all, container);
  for (const std::string& id : gone) {
    AttachedContainer left;
    left.set_id(id);
    log_attached(self, all.node_id, std::move(left), {});
  }
}

void follow_attached(Self self, const std::string& node_id,
                     const google::protobuf::RepeatedPtrField<AttachedContainer>& containers) {
  for (const AttachedContainer& container : containers)
    hold(self, plan::attached_holder(node_id, container.id()), plan::addresses_on(container.networks()));
  for (const std::string& id : self->state.attached.logged(node_id, containers))
    hold(self, plan::attached_holder(node_id, id), {});
}

}  // namespace skein::networks_actor
