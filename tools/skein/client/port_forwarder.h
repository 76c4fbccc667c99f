// PortForwarder: accepts TCP connections, and copies each to and from a connection of its own that `open` makes.
//
// One thread and one poll loop serve all of them. A side that does not read stops only its own connection.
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

  void add(UniqueFd listener, Open open) { listeners_.push_back({std::move(listener), std::move(open)}); }
  // Waits until a socket is ready or a signal comes, and does what is possible without blocking. False: poll() failed.
  bool turn();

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
  };
  static pollfd wanted(const End& end, const End& other);
  static bool copy(End& from, End& to);
  void accept(const Listener& listener);

  std::vector<Listener> listeners_;
  std::list<Pair> pairs_;
};

}  // namespace skein::cli
