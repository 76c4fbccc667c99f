// HttpLoop: a small HTTP/1.1 server on an event loop, for clients that keep hundreds of connections open and waiting.
//
// One thread serves all; a waiting request costs only its memory. The server of the engine API (runtime/http/server.h)
// has a thread for each connection. Pipelined requests are answered one after the other, each in a turn of the loop of
// its own; nothing is read from a client while its request waits or its answer is not sent. Limits: HttpLoopLimits and
// those of request_reader.h. Threads: the loop's own, after accept_on().
#pragma once
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "netmesh/base/event_loop.h"
#include "runtime/http/message.h"

namespace skein::catalog {

struct HttpLoopLimits {
  // Also at most a quarter of the files that the process may open. For one more, the connection that has been silent
  // longest is closed. If all of them wait for answers, the new one gets 429.
  std::size_t connections = 8192;
  // Of all requests and unsent answers. Beyond it, the oldest of those that are larger than their share are closed.
  std::size_t bytes = std::size_t{128} << 20;
  std::chrono::milliseconds request_time{60'000};  // to send a whole request, or to read a part of an answer
  std::chrono::milliseconds idle_time{600'000};    // between requests
};

class HttpLoop {
 public:
  using ClientId = std::uint64_t;
  // Each request must be answered with answer(), now or later.
  using OnRequest = std::function<void(ClientId client, Request request)>;
  using OnGone = std::function<void(ClientId client)>;  // the connection has ended before it was answered

  HttpLoop(mesh::EventLoop& loop, OnRequest on_request, OnGone on_gone, const HttpLoopLimits& limits = {})
      : loop_{loop}, on_request_{std::move(on_request)}, on_gone_{std::move(on_gone)}, limits_{limits} {}

  void accept_on(int listening_fd);  // takes ownership of the socket; any thread
  // Does nothing if the client has disconnected. Never calls OnRequest; may call OnGone for other clients.
  void answer(ClientId client, const Response& response);

 private:
  struct Client;
  using Clock = std::chrono::steady_clock;
  using ByAge = std::set<std::pair<Clock::time_point, ClientId>>;

  void on_connection(int socket);
  void on_ready(ClientId id, std::uint32_t events);
  void receive(Client& client);
  void take_request(Client& client);
  void refuse(Client& client, int status, const std::string& why);
  void send_rest(Client& client);
  void settle(Client& client);
  void take_turn(ClientId id);
  void account(Client& client);
  void free_memory(ClientId spared);
  void close_late_clients();
  void sweep_later();
  void drop(ClientId id);

  mesh::EventLoop& loop_;
  const OnRequest on_request_;
  const OnGone on_gone_;
  const HttpLoopLimits limits_;
  ClientId last_ = 0;
  std::map<ClientId, std::shared_ptr<Client>> clients_;
  ByAge not_waiting_;  // clients that wait for no answer
  ByAge large_;        // clients that hold more than their share of the memory
  std::size_t held_bytes_ = 0;
  bool sweep_armed_ = false;
};

}  // namespace skein::catalog
