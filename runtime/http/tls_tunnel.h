// TlsTunnel: gives the server of a TLS client a plain socket.
//
// The event loop passes bytes between the client and a socket pair. The other end of the pair behaves like the client's
// socket without TLS: it can be polled, and either side can close its direction first, which attached containers need.
// The tunnel ends when either socket is closed. Threads: any, one at a time.
#pragma once
#include <chrono>
#include <memory>

#include "events/base/result.h"
#include "runtime/http/message.h"

namespace skein {

class TlsContext;

class TlsTunnel {
 public:
  // Performs the TLS handshake, which shutdown(2) of the socket ends. Takes ownership of `fd`. Refused: the client does
  // not use TLS or has no valid certificate; it gets an error, and the socket is closed. Once the plain end is closed,
  // a client that reads nothing for `patience` loses the rest.
  static Result<std::unique_ptr<TlsTunnel>> open(const TlsContext& context, int fd, std::chrono::milliseconds patience);
  ~TlsTunnel();  // waits until the client has received everything. REQUIRES: the plain end is closed

  int plain_end() const { return plain_end_; }  // the caller closes it
  const Peer& peer() const { return peer_; }    // as named by its certificate

 private:
  struct Pump;
  TlsTunnel(std::unique_ptr<Pump> pump, int plain_end, Peer peer);

  std::unique_ptr<Pump> pump_;
  const int plain_end_;
  const Peer peer_;
};

}  // namespace skein
