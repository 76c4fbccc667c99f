// Catalog: serves the cluster's containers with published ports through the interfaces of Consul: HTTP with blocking
// queries, and DNS.
//
// One thread does all the work. It sleeps while nothing changes, however many clients are waiting. Threads: all calls
// from any thread. Owns the sockets that it is given.
#pragma once
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include "events/proto/catalog.pb.h"
#include "netmesh/base/dns_listener.h"
#include "netmesh/base/event_loop.h"
#include "runtime/catalog/catalog_http.h"
#include "runtime/catalog/catalog_state.h"
#include "runtime/http/router.h"

namespace skein::catalog {

class Catalog {
 public:
  static constexpr std::size_t kDnsConnectionsMax = 256;

  // `guard` decides which HTTP requests are answered; empty: all. `headers`: for the answers of serve_http().
  explicit Catalog(CatalogHttp::Guard guard = {}, HeaderList headers = {});

  void take(std::shared_ptr<const CatalogChanges> changes);  // in the order in which they were received
  // Sets the id of this node, as in the changes. A new id means that the node has joined another cluster or left its
  // own. The next complete changes then begin a new catalog, whose indexes may be lower.
  void set_node(const std::string& id);
  void leader_lost();  // until the next changes

  void serve_http(int listening) { http_.accept_on(listening); }
  // For a server with a thread for each client, which waits in it. Valid as long as this object. After end_answers(),
  // waits end at once; a wait whose token has lapsed ends with 403.
  Answer answer();
  void end_answers() { ending_ = true; }
  void serve_dns(int datagrams, int listening);

 private:
  OwnFacts own() const;

  std::atomic<bool> ending_{false};
  // Used on the loop's thread.
  CatalogState state_;
  std::string node_id_;
  bool moved_ = false;  // the id has changed since the last complete changes
  std::optional<std::chrono::steady_clock::time_point> silent_since_ = std::chrono::steady_clock::now();
  std::mt19937 random_{std::random_device{}()};

  CatalogHttp http_;
  std::shared_ptr<mesh::DnsListener> dns_;
  mesh::EventLoop loop_;  // last: its thread uses all of the above
};

}  // namespace skein::catalog
