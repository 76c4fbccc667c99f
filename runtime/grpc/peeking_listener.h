// PeekingListener: accepts the connections of a listening socket and shows their first bytes, without reading them, to
// a function that passes each connection on. gRPC cannot share a socket with another server, so this stands before it.
//
// A connection that is not taken in time is closed. If too many wait, the oldest gives way.
// Threads: the event loop waits. The options' functions are called one at a time, on a thread that exists only while
// there is work; they may block briefly. stop() from any other thread, also repeatedly; none is called after it.
#pragma once
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein {

class PeekingListener {
 public:
  using Take = std::function<void(UniqueFd client)>;  // the descriptor is blocking and close-on-exec
  struct Options {
    std::string name;  // for the daemon's log
    // Chooses who takes a connection; returns null to see more bytes. `first` is not empty, and has at most 16 KiB.
    std::function<Take(std::string_view first)> sort;
    Take displaced = {};  // gave way to a newer connection; empty: it is closed
    std::chrono::seconds patience;
    std::size_t waiting_max;
    std::size_t waiting_per_address_max;  // all clients of a unix socket have the same address
  };
  // `listening` is non-blocking. fault: out of descriptors.
  static Result<std::unique_ptr<PeekingListener>> start(UniqueFd listening, Options options);
  ~PeekingListener() { stop(); }
  PeekingListener(const PeekingListener&) = delete;
  PeekingListener& operator=(const PeekingListener&) = delete;

  void stop();  // closes the socket and the waiting connections

 private:
  struct Waiting {
    UniqueFd client;
    std::string address;
    std::chrono::steady_clock::time_point deadline;
  };
  using Clients = std::list<Waiting>;

  PeekingListener(UniqueFd listening, UniqueFd events, Options options);
  void wait_for_events();
  void after(std::chrono::milliseconds delay, void (PeekingListener::*step)());
  void handle_events();
  void watch_listening();
  void accept_clients();
  Take taker_of(const UniqueFd& client) const;
  void keep(Waiting waiting);
  void displace(Clients::iterator waiting);
  UniqueFd release(Clients::iterator waiting);
  void close_late_clients();

  const Options options_;
  // Used only by jobs of owner_:
  UniqueFd listening_;
  UniqueFd events_;  // an epoll set of listening_ and the waiting connections
  Clients waiting_;  // oldest first
  bool has_timer_ = false;
  WorkPool owner_{1};
  Watcher watcher_;
};

}  // namespace skein
