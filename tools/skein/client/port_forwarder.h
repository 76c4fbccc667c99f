// PortForwarder: accepts TCP connections, and copies each to and from a connection of its own that `open` makes.
//
// One thread and one poll loop serve all of them. A side that does not read stops only its own connection.
// The container's bytes come in frames (runtime/api/handlers/port_handlers.cpp).
#pragma once
#include <poll.h>

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "events/base/unique_fd.h"

namespace skein::cli {

class PortForwarder {
 public:
  // Empty: the client is turned away. `early`: bytes that were read from the connection already.
  using Open = std::function<UniqueFd(std::string& early)>;

  // `on_broken`: a connection has ended without its last frame. Its client gets a reset.
  explicit PortForwarder(std::function<void()> on_broken) : on_broken_{std::move(on_broken)} {}

  void add(UniqueFd listener, Open open) { listeners_.push_back({std::move(listener), std::move(open)}); }
  // Waits until a socket is ready or a signal comes, and does what is possible without blocking. False: poll() failed,
  // or the descriptor `until` is readable.
  bool turn(int until = -1);

 private:
  struct Listener {
    UniqueFd socket;
    Open open;
  };
  struct End {
    UniqueFd socket;
    std::string unsent = {};  // for this end
    bool sends = true;        // its input has not ended
  };
  struct Pair {
    End client, container;
    std::string frames = {};  // from the container; the beginning of one
  };
  static pollfd wanted(const End& end, const End& other);
  static void take_frames(Pair& pair);
  static void copy_to_container(Pair& pair);
  bool copy_to_client(Pair& pair) const;
  void accept(const Listener& listener);

  std::function<void()> on_broken_;
  std::vector<Listener> listeners_;
  std::list<Pair> pairs_;
};

}  // namespace skein::cli
