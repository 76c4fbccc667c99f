// UnauthenticatedConnections: bounds the connections that gRPC serves and on which no node has made a call yet.
//
// gRPC limits their time, but not their number. Beyond the limit, one is shut down (unauthenticated_list.h). gRPC owns
// the sockets and does not tell when it closes one, so a socket is known by its descriptor together with its inode.
// Threads: any.
#pragma once
#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

#include "runtime/input/unauthenticated_list.h"
#include "runtime/system/mutex.h"

namespace skein {

class UnauthenticatedConnections {
 public:
  static constexpr std::size_t kTotalMax = 1024;  // and a quarter of the files that the process may open
  static constexpr std::size_t kOfAddressMax = 256;

  // Before gRPC gets it. A connection that waits before that has drawn its `arrival` when it was accepted.
  void add(int fd, UnauthenticatedList::Id arrival);
  void add(int fd) { add(fd, next_arrival()); }
  UnauthenticatedList::Id next_arrival() { return ++arrivals_; }
  void is_of_node(const std::string& peer);  // as gRPC names it: "ipv4:10.0.0.7:41234"
  std::size_t count_unread();                // those of the last second whose bytes wait for gRPC
  static std::string address_of(int fd);     // of the client, without the port

 private:
  struct Socket {
    int fd;
    dev_t device;
    ino_t inode;
    std::string peer;  // "10.0.0.7:41234", also for IPv6 without brackets
    std::chrono::steady_clock::time_point added;

    bool is_at(int descriptor) const;
    void shut_down() const;
  };
  void forget(UnauthenticatedList::Id id) REQUIRES(mutex_);

  const std::size_t total_max_ = within_open_files(kTotalMax, 4);
  std::atomic<UnauthenticatedList::Id> arrivals_{0};
  Mutex mutex_;  // the acceptor adds, and gRPC's threads remove
  UnauthenticatedList list_ GUARDED_BY(mutex_){total_max_, kOfAddressMax};
  std::map<UnauthenticatedList::Id, Socket> sockets_ GUARDED_BY(mutex_);
  std::map<std::string, UnauthenticatedList::Id> by_peer_ GUARDED_BY(mutex_);
};

}  // namespace skein
