// NodeConnection: a manager's end of a byte stream to the engine API of another node (docs/dev/design/remote-calls.md).
//
// Threads: one at a time. `gateway` outlives it. Destroying it closes the other end. Errors name the node.
#pragma once
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "actors/ports/gateway.h"
#include "runtime/system/wakeup.h"

namespace skein {

class NodeConnection {
 public:
  // Refused: the node is unknown, is down, or runs a release without such connections.
  static Result<std::unique_ptr<NodeConnection>> open(Gateway& gateway, const std::string& node_id,
                                                      const Caller& caller);
  NodeConnection(Gateway& gateway, const Node& node, const Caller& caller);

  // Appends the node's next message to received(). False: none came within `wait`.
  Result<bool> receive(std::chrono::milliseconds wait);
  int fd() const { return arrived_->fd(); }  // readable while receive() may have something
  std::string& received() { return received_; }
  bool has_answered() const { return has_answered_; }  // at least, it has taken some input
  bool has_ended() const { return has_ended_; }

  std::size_t room() const { return kInputWindow - under_way_; }  // grows by receive()
  void send(std::string_view bytes);                              // REQUIRES room for them
  void end_input() { inflow_->send({}); }

  Refusal failure(std::string_view what) const;

 private:
  const std::string name_;
  const std::shared_ptr<Wakeup> arrived_ = std::make_shared<Wakeup>();
  std::unique_ptr<LogInflow> inflow_;
  std::string received_;
  std::size_t under_way_ = 0;  // bytes that were sent and that the node has not taken
  bool has_answered_ = false, has_ended_ = false;
};

}  // namespace skein
