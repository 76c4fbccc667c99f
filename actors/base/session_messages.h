// Session messages: what an agent and the leader say to each other, on its way between their actors and the wire. The
// rules are those of messages.h.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/base/caf_compat.h"
#include "actors/base/log_line_queue.h"
#include "actors/ports/manager_endpoint.h"
#include "actors/ports/remote_logs.h"
#include "actors/ports/session_wire.h"
#include "events/base/ids.h"
#include "events/base/result.h"

namespace skein {

// ---- sessions, the leader's end ----
// What an agent says, by way of the endpoint and leadership. `session` tells a node's sessions apart.
struct Attends {
  std::string node_id;
  std::uint64_t session = 0;
  ToAgentSink answers;
  std::function<void()> refer;  // answers instead of a manager that does not lead
};
struct NodeSaid {
  std::string node_id;
  std::uint64_t session = 0;
  std::shared_ptr<const wire::FromAgent> message;
  std::int64_t arrived_ns = 0;  // the cluster's time, set by leadership; a node's actor may get its turn much later
};
struct NodeHungUp {
  std::string node_id;
  std::uint64_t session = 0;
  Refusal why;
};
// What all nodes are told alike.
struct SwarmFacts {
  wire::SwarmNews news;  // without role
  std::int64_t heartbeat_ns = 0;
  LogDriver default_log;  // of tasks whose spec names none; without a name: the node's own
};
struct SwarmChanged {
  std::shared_ptr<const SwarmFacts> facts;
};
struct LookAtNode {
  std::uint64_t timer = 0;  // 0: its status is still to be written
};
struct ReportRefused {  // by the log, for now
  TaskReport report;
  bool waited = false;
};

// ---- sessions, the agent's end ----
struct FromManager {
  std::uint64_t attempt = 0;
  std::shared_ptr<const wire::ToAgent> message;
};
struct SessionEnded {
  std::uint64_t attempt = 0;
  Refusal why;
};
struct SessionTick {
  std::uint64_t timer = 0;
};
struct HelloChanged {
  wire::AgentHello hello;
};
struct EndpointChanged {
  std::shared_ptr<ManagerEndpoint> endpoint;  // null: this node is a manager no more
};
struct LookForLeader {
  Term term;
};
struct LeaveSwarm {};
struct OwnContainersChanged {  // standalone ones, for the catalog
  CatalogReport report;
};
struct ReportAccesses {  // from a thread outside; lost without a session
  std::shared_ptr<const wire::AccessReport> report;
};
struct AccessesWritten {  // a node's actor to itself: its agent is to hear of it
  std::string report_id;
};
struct MeshIsTrue {
  std::uint64_t index = 0;  // of the log, as the network changes name it
};

// ---- logs of tasks on other nodes ----
struct ReadLogs {  // from a thread outside, to this node's session
  wire::LogOrder order;
  std::shared_ptr<LogLineQueue> inbox;
};
struct GiveLogCredit {
  wire::LogCredit credit;
};
struct LogsRead {  // to the actor of the node whose user asked
  std::shared_ptr<const wire::LogLines> lines;
};
using LogLinesTaker = serves<void(LogsRead)>;
struct ReadLogsOf {  // to the actor of the node that has them, by way of leadership
  wire::LogOrder order;
  LogLinesTaker reader;
};
struct LogCreditFor {  // likewise
  std::string node_id;
  wire::LogCredit credit;
};

// ---- handles ----
using LeaderSeeker = serves<void(LookForLeader)>;
using LogAsker = serves<void(ReadLogs), void(GiveLogCredit)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Attends)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeSaid)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeHungUp)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SwarmChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtNode)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReportRefused)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FromManager)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SessionEnded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SessionTick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HelloChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::EndpointChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookForLeader)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LeaveSwarm)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::OwnContainersChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReportAccesses)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AccessesWritten)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshIsTrue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReadLogs)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::GiveLogCredit)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LogsRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReadLogsOf)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LogCreditFor)
