// At a shutdown, after the containers have stopped: sends the last changes of cluster volumes to their copies.
//
// That happens in another program than the daemon (shutdown_program.h), which cannot unlock a manager's key. So the
// daemon hands its identity over. Threads: any; calls block.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"

namespace skein {

class CrunExecutor;
class NodeActors;
struct Credentials;

// The result has the private key.
std::string packed_identity(const Credentials& credentials);

struct LastChanges {
  std::string data_root;
  std::string identity;  // packed; empty: the node takes no part in a swarm
  CrunExecutor& executor;
  NodeActors& actors;
  std::function<void()> each_second;
};

// Returns at once on a node without such volumes, soon if no copy answers, and after ten minutes at the latest.
Result<void> send_last_changes(const LastChanges& of);

}  // namespace skein
