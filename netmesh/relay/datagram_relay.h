// DatagramRelay: relays UDP packets of IPv6 clients. For each client there is a socket connected to its task, which
// receives the answers. They are sent from the address to which the client has written.
//
// A client without packets for 90 s is forgotten, as by Docker's proxy. With `most` clients, a new one replaces the one
// that has been silent for the longest time. If a client's task no longer serves the port, its next packet goes to
// another task. All functions are called on the loop's thread.
#pragma once
#include <array>
#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <string>

#include "netmesh/base/event_loop.h"
#include "netmesh/relay/relay_targets.h"

namespace skein::mesh {

class DatagramRelay {
 public:
  DatagramRelay(EventLoop& loop, std::size_t most);
  ~DatagramRelay();
  DatagramRelay(const DatagramRelay&) = delete;
  DatagramRelay& operator=(const DatagramRelay&) = delete;

  void open(int port, RelayTargetsPtr targets);  // takes ownership of the socket
  void close(int port);
  void drop_stale_clients(int port);  // forgets clients whose tasks are no longer targets of the port

 private:
  struct Client;
  using Clients = std::list<Client>;  // longest silent first
  struct Packet;

  void on_packets(int port);
  Client* client_of(int port, const Packet& packet);
  void on_answers(Clients::iterator client);
  void heard_of(Clients::iterator client);
  Clients::iterator forget(Clients::iterator client);
  void forget_silent();

  EventLoop& loop_;
  const std::size_t most_;
  std::map<int, RelayTargetsPtr> ports_;
  Clients clients_;
  std::map<std::string, Clients::iterator> known_;  // by port and addresses
  bool timer_is_set_ = false;
  std::array<char, 65536> buffer_{};
};

}  // namespace skein::mesh
