// SwarmLogs: the logs of a service or a task from wherever it runs: here directly, elsewhere by way of the leader.
//
// Without follow, this node is read first, then node after node; what cannot be read is reported as trouble, in
// Docker's words. With follow all take turns until the client has gone; a node that leaves, returns or joins is read on
// from where it stopped. A client that reads slowly stops the reading, here and through the credit on other nodes.
// Threads: blocks the caller's, and uses no other.
#pragma once
#include "actors/ports/gateway.h"
#include "runtime/containers/logs/scope_logs.h"

namespace skein {

class LogClient : public LogTaker {
 public:
  virtual bool gone() = 0;  // asked at least four times a second
  virtual void flush() {}   // with follow: no further line is ready at the moment
};

void read_swarm_logs(Gateway& gateway, const ContainerDirectory& containers, const LogScope& scope,
                     const LogQuery& query, LogClient& client);

}  // namespace skein
