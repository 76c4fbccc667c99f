// DnsSockets: receives DNS queries by UDP and TCP on an event loop. Limits: kConnectionsMax connections, which are
// closed after kIdle without a complete query; for one more, the one with the oldest last query is closed.
// Threads: the loop's own, after serve().
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "netmesh/base/event_loop.h"

namespace skein::catalog {

class DnsSockets {
 public:
  static constexpr std::size_t kConnectionsMax = 256;
  static constexpr std::chrono::seconds kIdle{10};

  // Returns the reply; empty: none is sent.
  using Reply = std::function<std::string(const std::string& query, bool by_tcp)>;
  DnsSockets(mesh::EventLoop& loop, Reply reply) : loop_{loop}, reply_{std::move(reply)} {}

  // Opens a UDP socket at the address of `listening`. Any thread.
  static Result<int> datagrams_beside(int listening);
  void serve(int datagrams, int listening);  // takes ownership of the sockets; any thread

 private:
  struct Connection {
    std::string in;
    std::uint64_t last_use = 0;  // the value of `uses_` at its last query, or when it was accepted
  };
  void on_datagram(int socket);
  void on_connection(int socket);
  void on_stream(int socket);
  bool answer(int socket, Connection& connection);  // false: the client does not accept the reply
  void end_when_idle(int socket, const std::shared_ptr<Connection>& connection);
  void drop(int socket);

  mesh::EventLoop& loop_;
  const Reply reply_;
  std::uint64_t uses_ = 0;
  std::map<int, std::shared_ptr<Connection>> connections_;
};

}  // namespace skein::catalog
