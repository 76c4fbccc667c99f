// LeaderLogRelay: container logs that pass through one node's session, at the leader's end. Part of the node actor.
//
// For the node whose user reads, it sends orders to the nodes that have the logs, by way of leadership, and passes
// their lines on. For a node that has logs, it passes orders to the agent and remembers who reads. Invariants: only a
// manager may ask; whoever waits for lines is told of an end, also when a session breaks.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/base/node_messages.h"

namespace skein {

class LeaderLogRelay {
 public:
  explicit LeaderLogRelay(NodeRouter router) : router_{std::move(router)} {}

  // True: a manager's credit for its own order, or lines for which their reader has given credit. Ask before the
  // message is handled.
  bool is_paced_by_reader(const wire::FromAgent& message) const;

  // From this node's agent.
  void ask(const wire::LogOrder& order, const Node& who, const LogLinesTaker& self, const ToAgentSink& to_agent);
  void give_credit(const wire::LogCredit& credit);
  void lines_from_agent(const std::shared_ptr<const wire::FromAgent>& message);

  // From the actors of other nodes.
  void read(const ReadLogsOf& read, const std::string& node_id, const ToAgentSink& to_agent);
  void credit_agent(const wire::LogCredit& credit, const ToAgentSink& to_agent);
  void lines_for_agent(const LogsRead& read, const ToAgentSink& to_agent);

  void session_ended(const std::string& node_id);

 private:
  struct Reader {
    LogLinesTaker actor;
    std::uint64_t credit = 0;  // messages
  };
  NodeRouter router_;
  std::map<std::string, std::string, std::less<>> asked_;  // orders of this node's users: whose logs
  std::map<std::string, Reader, std::less<>> readers_;     // orders that this node's agent carries out
};

}  // namespace skein
