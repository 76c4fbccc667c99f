// StreamRelay: relays TCP connections of IPv6 clients, each by a second connection to a task.
//
// What one side does to its connection is repeated on the other: closing one direction, and resets. No data is
// buffered here: what the receiver cannot accept yet stays in the sender's socket. So a slow client costs this
// process no memory, and slows the task down as it would without a relay. At most `most` connections at once; further
// clients wait to be accepted. A connection continues when its port is closed. All functions are called on the loop's
// thread.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "netmesh/base/event_loop.h"
#include "netmesh/relay/relay_targets.h"

namespace skein::mesh {

class StreamRelay {
 public:
  StreamRelay(EventLoop& loop, std::size_t most) : loop_{loop}, most_{most} {}

  void open(int listener, RelayTargetsPtr targets);  // takes ownership of the socket
  void close(int listener);
  std::size_t connections() const { return pairs_; }

 private:
  struct Pair;
  using PairPtr = std::shared_ptr<Pair>;
  enum class Passed : std::uint8_t { waits, has_more, ended, broken };

  void watch(int listener);
  void pause(int listener);
  void on_clients(int listener);
  void begin(int client, const Backend& backend);
  void on_connecting(const PairPtr& pair);
  void on_change(const PairPtr& pair, Passed from_it, std::uint32_t events);
  void pass_on(const PairPtr& pair);
  Passed pass(int from, int to);
  void finish(Pair& pair);

  EventLoop& loop_;
  const std::size_t most_;
  std::size_t pairs_ = 0;
  std::map<int, RelayTargetsPtr> listeners_;
  std::array<char, 65536> buffer_{};
};

}  // namespace skein::mesh
