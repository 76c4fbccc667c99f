// DnsListener: receives DNS queries by UDP and TCP on an event loop, and sends the replies.
//
// A connection is closed after kIdle without a complete query. For one connection too many, the one whose last query is
// the oldest is closed. Threads: the loop's, which keeps the listener until close().
#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "netmesh/base/event_loop.h"

namespace skein::mesh {

// Over TCP, each message is preceded by its length.
std::string with_dns_length(const std::string& message);
std::optional<std::string> take_dns_message(std::string& received);  // nullopt: it is not complete yet

// Opens a UDP socket at the address of `listening`. Any thread.
Result<int> dns_datagrams_beside(int listening);

class DnsListener : public std::enable_shared_from_this<DnsListener> {
 public:
  static constexpr std::chrono::seconds kIdle{10};

  // May be called at once or later, also after close(). An empty reply is not sent, and ends a connection.
  using Reply = std::function<void(const std::string& reply)>;
  struct Options {
    int datagrams;  // the listener owns both sockets
    int listening;
    std::size_t connections_max;
    std::function<void(const std::string& query, bool by_tcp, Reply reply)> answer;
  };
  static std::shared_ptr<DnsListener> start(EventLoop& loop, Options options);

  void stop_listening();  // queries that have been read are still answered
  void close();

 private:
  struct Connection {
    int socket = -1;  // -1: closed
    std::string received;
    std::uint64_t last_use = 0;  // the value of uses_ at its last query, or when it was accepted
  };
  using ConnectionPtr = std::shared_ptr<Connection>;

  DnsListener(EventLoop& loop, Options options) : loop_{loop}, options_{std::move(options)} {}
  void accept_connections();
  void on_datagram();
  void on_connection();
  void on_stream(const ConnectionPtr& connection);
  void send(Connection& connection, const std::string& reply);
  void end_when_idle(const ConnectionPtr& connection);
  void drop(Connection& connection);

  EventLoop& loop_;
  const Options options_;
  bool listens_ = true, closed_ = false;
  std::uint64_t uses_ = 0;
  std::map<int, ConnectionPtr> connections_;
};

}  // namespace skein::mesh
