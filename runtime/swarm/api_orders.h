// ApiOrders: a node's end of the connections that managers open to its engine API (docs/dev/design/remote-calls.md).
// All other orders go to `others`.
//
// It copies bytes between the session and one socket for each connection, on the event loop, which owns its state.
// Without credit it reads nothing. Threads: calls come from the session actor and do not block.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "actors/ports/remote_logs.h"
#include "events/base/result.h"
#include "runtime/system/watcher.h"

namespace skein {

class ApiOrders final : public NodeLogs {
 public:
  using Connect = std::function<Result<UniqueFd>(const wire::Connect&)>;  // empty: connections are refused
  ApiOrders(NodeLogs& others, Connect connect);
  ~ApiOrders() override;
  ApiOrders(const ApiOrders&) = delete;
  ApiOrders& operator=(const ApiOrders&) = delete;

  void read(const wire::LogOrder& order, Put put) override;
  void credit(const wire::LogCredit& credit) override;
  void end_all() override;

 private:
  class Stream;
  void open(const wire::LogOrder& order, const Put& put);
  void take(const wire::LogCredit& credit);
  void copy(const std::string& id);

  NodeLogs& others_;
  const Connect connect_;
  std::map<std::string, std::unique_ptr<Stream>> streams_;  // by order
  Watcher watcher_;
};

}  // namespace skein
