// HandshakeQueue: new connections wait here while gRPC is behind with the handshakes that it has.
//
// gRPC serves all its sockets in turn. If a thousand nodes connected at once, no handshake would end before its client
// gave up, and all other calls would wait as long. The newest connection goes first, because its client has the most
// time left. One whose client has gone costs no handshake. If too many wait, one is closed (unauthenticated_list.h).
// Threads: any. The functions given to it are called one at a time, and not after stop().
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "events/base/unique_fd.h"
#include "runtime/input/unauthenticated_list.h"
#include "runtime/system/work_pool.h"

namespace skein {

class HandshakeQueue {
 public:
  static constexpr std::size_t kBehindMax = 8;
  static constexpr std::size_t kTotalMax = 1024;  // and an eighth of the files that the process may open
  static constexpr std::size_t kOfAddressMax = 256;
  using Start = std::function<void(UniqueFd socket)>;

  // `behind`: the number of started handshakes that wait for this process, and not for their clients.
  explicit HandshakeQueue(std::function<std::size_t()> behind) : behind_{std::move(behind)} {}

  void add(UniqueFd socket, const std::string& address, Start start);
  void stop();

 private:
  struct Pending {
    UniqueFd socket;
    Start start;
  };
  void start_some();

  const std::function<std::size_t()> behind_;
  // Used only by jobs of owner_:
  UnauthenticatedList list_{within_open_files(kTotalMax, 8), kOfAddressMax};
  UnauthenticatedList::Id last_ = 0;
  std::map<UnauthenticatedList::Id, Pending> waiting_;  // a timer is set while there are any
  WorkPool owner_{1};
};

}  // namespace skein
