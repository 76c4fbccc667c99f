// SwarmLogs: the logs of services or of a task from all nodes: this one directly, the others by way of the leader.
//
// Without follow, this node is read first, then node after node. A node with tasks that cannot be read is reported as
// trouble, in Docker's words. Other missing output is reported at the end, by missing(); as trouble, if there was no
// line at all. With follow all nodes take turns until the client has gone, and all is reported by missing(); a node
// that leaves, returns or joins is read on from where it stopped.
// A client that reads slowly stops the reading, here and through the credit on other nodes.
// Threads: blocks the caller's, and uses no other.
#pragma once
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/containers/logs/scope_logs.h"

namespace skein {

// Output that is gone, or on a node that is silent.
struct MissingOutput {
  std::string text;                 // a sentence with names, and with the reason
  std::string node_id, service_id;  // that it is about, or else the reader's node and the first service
  std::string task_id = {};         // empty: it is not about one task
};

// source() is called for every task, and has the node's id. gap() is not called.
class LogClient : public LogTaker {
 public:
  virtual bool gone() = 0;  // asked at least four times a second
  virtual void flush() {}   // with follow: no further line is ready at the moment
  virtual void missing(const MissingOutput& /*part*/) {}
};

void read_swarm_logs(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope,
                     const LogQuery& query, LogClient& client);

}  // namespace skein
