#include "actors/manager/local_endpoint.h"

#include <atomic>
#include <caf/send.hpp>
#include <functional>

#include "actors/plan/node/swarm_news.h"

namespace skein {
namespace {

bool is_leading(const std::shared_ptr<PeerTable>& table, const std::string& node_id) {
  return table && table->now()->leader == node_id;
}

// Answers a heartbeat in place of a node's actor. The log actor does it: it never waits for other actors, and if it is
// stuck itself, the agent has to look for the next leader.
std::function<void()> heartbeat_answer(const ManagerHandles& manager, const ToAgentSink& answers) {
  const auto answer = [table = manager.table, id = manager.node_id, session = std::weak_ptr{answers}] {
    const ToAgentSink agent = session.lock();
    if (!agent || !is_leading(table, id)) return;
    auto message = std::make_shared<wire::ToAgent>();
    message->mutable_heartbeat();
    agent->put(std::move(message));
  };
  return [log = manager.log_actor, answer] { caf::anon_send(log, DoneBeside{answer}); };
}

// What an agent says in one session, as messages to leadership, which knows the node's actor.
class AgentMessageSink final : public Sink<wire::FromAgent> {
 public:
  AgentMessageSink(LeadershipActor leadership, std::string node_id, std::uint64_t session, std::function<void()> answer)
      : leadership_{std::move(leadership)},
        node_id_{std::move(node_id)},
        session_{session},
        answer_{std::move(answer)} {}
  void put(std::shared_ptr<const wire::FromAgent> message) override {
    if (message->has_heartbeat() && !unhandled_.expired()) answer_();
    if (message->has_heartbeat() || message->has_hello()) unhandled_ = message;
    caf::anon_send(leadership_, NodeSaid{node_id_, session_, std::move(message)});
  }
  void end(const Refusal& why) override { caf::anon_send(leadership_, NodeHungUp{node_id_, session_, why}); }

 private:
  const LeadershipActor leadership_;
  const std::string node_id_;
  const std::uint64_t session_;
  const std::function<void()> answer_;
  // The last hello or heartbeat, until the actors have released it. Those are put one at a time.
  std::weak_ptr<const wire::FromAgent> unhandled_;
};

// Says where the managers are, and which of them leads as far as this one knows; after a forced new cluster has left it
// behind, also where that one's managers are.
void refer(const ViewActor& view, const std::shared_ptr<PeerTable>& table, const ToAgentSink& answers) {
  const PeersPtr now = table ? table->now() : std::make_shared<const PeersNow>();
  caf::anon_send(view, ReadView{[answers, now](const View& state) {
                   auto message = std::make_shared<wire::ToAgent>();
                   wire::SwarmNews& news = *message->mutable_news() =
                       plan::news_of_managers(state.nodes(), now->leader);
                   for (const auto& [id, addr] : now->newcomers) {
                     wire::ManagerAddress& manager = *news.add_managers();
                     manager.set_node_id(id);
                     manager.set_addr(addr);
                   }
                   answers->put(std::move(message));
                   answers->end({Errc::unavailable, "this manager is not the leader"});
                 }});
}

class LocalEndpoint final : public ManagerEndpoint {
 public:
  LocalEndpoint(ManagerHandles manager, std::shared_ptr<const void> keep)
      : keep_{std::move(keep)}, manager_{std::move(manager)} {}

  void deliver(std::vector<raft::Message> messages) override {
    caf::anon_send(manager_.log_actor, FromPeers{std::make_shared<std::vector<raft::Message>>(std::move(messages))});
  }

  void hung_up(const std::string& node_id) override { caf::anon_send(manager_.log_actor, PeerHungUp{node_id}); }

  void take_forwarded(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) override {
    caf::anon_send(manager_.forwarder,
                   Forwarded{{std::make_shared<const Command>(std::move(command)), caller, std::move(reply)}});
  }

  FromAgentSink attend(const std::string& node_id, ToAgentSink answers) override {
    const std::uint64_t session = ++sessions_;
    // An empty message asks the agent to wait. It is sent here, because the actors of a new leader may be far behind.
    if (is_leading(manager_.table, manager_.node_id)) answers->put(std::make_shared<const wire::ToAgent>());
    caf::anon_send(manager_.leadership,
                   Attends{node_id, session, answers,
                           [view = manager_.view, table = manager_.table, answers] { refer(view, table, answers); }});
    return std::make_shared<AgentMessageSink>(manager_.leadership, node_id, session,
                                              heartbeat_answer(manager_, answers));
  }

  std::string other_leader() const override {
    const PeersPtr now = manager_.table ? manager_.table->now() : std::make_shared<const PeersNow>();
    const PeerNow* const leader = now->find(now->leader);
    return leader == nullptr || leader->id == manager_.node_id ? std::string{} : leader->addr;
  }

 private:
  std::shared_ptr<const void> keep_;  // first: destroyed last
  ManagerHandles manager_;
  std::atomic<std::uint64_t> sessions_{0};
};

}  // namespace

std::shared_ptr<ManagerEndpoint> make_endpoint(ManagerHandles manager, std::shared_ptr<const void> keep) {
  return std::make_shared<LocalEndpoint>(std::move(manager), std::move(keep));
}

}  // namespace skein
