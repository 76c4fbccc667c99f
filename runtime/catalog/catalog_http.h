// CatalogHttp: Consul's HTTP API for the catalog, with blocking queries: a waiting request is answered when its topic
// has changed (catalog_state.h) or its time is over. While it waits it needs no work.
//
// Threads: the loop's, after accept_on().
#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "netmesh/base/event_loop.h"
#include "runtime/catalog/answers.h"
#include "runtime/catalog/blocking_query.h"
#include "runtime/catalog/http_loop.h"
#include "runtime/http/response_writer.h"

namespace skein::catalog {

class CatalogHttp {
 public:
  // Decides whether a request is answered; refused (forbidden) with the reason.
  using Guard = std::function<Result<void>(const Request&)>;
  // `own` is called for each request.
  CatalogHttp(mesh::EventLoop& loop, const CatalogState& state, std::function<OwnFacts()> own, Guard guard,
              HeaderList headers);

  void accept_on(int listening_fd) { server_.accept_on(listening_fd); }  // any thread
  // Answers a request that another server has received. `reply` is called once, on the loop's thread. Any thread.
  using Reply = std::function<void(Response)>;
  void ask(Request request, Reply reply);
  void changed(const std::set<std::string>& topics);  // topics of the state that have changed
  void end_waits();                                   // ends all waits: a new catalog has begun

 private:
  using ClientId = HttpLoop::ClientId;
  using Clock = std::chrono::steady_clock;
  struct Waiting {
    Request request;
    BlockingQuery query;
    std::string topic;
    Clock::time_point until;
  };

  void on_request(ClientId client, Request request);
  bool is_due(const CatalogAnswer& answer, const BlockingQuery& query) const;
  void send(ClientId client, const CatalogAnswer& answer, const BlockingQuery& query, bool stale);
  void wait(ClientId client, Waiting waiting);
  Waiting end_wait(ClientId client);
  void arm();
  void end_due();
  void end_until(Clock::time_point until);

  mesh::EventLoop& loop_;
  const CatalogState& state_;
  const std::function<OwnFacts()> own_;
  const Guard guard_;
  const HeaderList headers_;
  HttpLoop server_;
  static constexpr ClientId kFirstAsker = ClientId{1} << 62;  // above all ids of `server_`
  ClientId last_asker_ = kFirstAsker;
  std::map<ClientId, Reply> askers_;
  std::map<ClientId, Waiting> waiting_;
  std::map<std::string, std::set<ClientId>> by_topic_;
  std::set<std::pair<Clock::time_point, ClientId>> deadlines_;
  Clock::time_point armed_ = Clock::time_point::max();
  std::uint64_t timer_ = 0;  // number of the current timer; older ones are ignored
  std::mt19937 random_{std::random_device{}()};
};

}  // namespace skein::catalog
