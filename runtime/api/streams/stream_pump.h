// StreamPump: copies a process's streams to a client of an upgraded connection, and the client's bytes to the process.
//
// Without a terminal what the process writes is framed (log_frames.h: 1 stdout, 2 stderr), what the client sends is
// raw. A client that half-closes ends the process's input; one that goes, or types the detach keys, leaves the process
// running. One thread, one poll loop: neither side that does not read can hold up the other's way back.
// Ends when the process has ended and all it wrote has been copied, even if a child of it still holds the streams.
#pragma once
#include <array>
#include <functional>
#include <string>
#include <string_view>

#include "runtime/containers/live_containers.h"
#include "runtime/http/message.h"

namespace skein {

// "ctrl-p,ctrl-q" -> "\x10\x11"; letters stand for themselves. Refused (invalid): "Unknown character: 'x'".
Result<std::string> parse_detach_keys(const std::string& typed);
// The same; nothing typed means Docker's own keys at a terminal, and none elsewhere.
Result<std::string> detach_keys(const std::string& typed, bool tty);
// The response that hands the connection to `upgrade`. `raw`: without frames.
Response upgraded(const Request& request, bool raw, std::function<void(Duplex&)> upgrade);

// Finds the detach keys in what is typed, also when they come one by one.
class DetachKeys {
 public:
  explicit DetachKeys(std::string keys) : keys_{std::move(keys)} {}
  // What to pass on; keys that have only begun are held back. True in `detached` once all have come.
  std::string pass(std::string_view typed, bool& detached);

 private:
  const std::string keys_;  // empty: none
  std::size_t seen_ = 0;
};

class StreamPump {
 public:
  struct Options {
    bool tty = false;
    bool out = true, err = true;  // which streams the client wants
    std::string detach_keys;      // as parse_detach_keys gives them
  };
  StreamPump(Duplex& client, ProcessStreams streams, Options options);
  // True: the process has ended. False: the client has gone, or detached.
  bool run();

 private:
  enum class Source : unsigned char { out, err };
  bool turn();              // false: there is no more to do
  bool take_from_client();  // false: it has gone, or detached
  void feed_process();
  bool copy(UniqueFd& from, Source source);  // what is there now; false: the client has gone
  bool has_ended_before_client_reads();
  bool copy_rest(std::string_view first_packet);
  bool give(Source source, std::string_view bytes);

  Duplex& client_;
  ProcessStreams streams_;
  const Options options_;
  DetachKeys keys_;
  std::string typed_;  // not yet taken by the process
  bool client_sends_ = true;
  bool ended_ = false;
};

}  // namespace skein
