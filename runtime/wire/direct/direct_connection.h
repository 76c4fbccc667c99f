// DirectConnection: a TCP connection with TLS 1.3 that carries frames in one direction, without gRPC.
//
// Both ends prove that they have the ticket's key (an external pre-shared key, with ECDHE); no certificate is accepted.
// A frame is its length, four bytes in big-endian order, and that many bytes. See docs/dev/design/wire.md.
// Threads: one at a time; abort() from any.
#pragma once
#include <openssl/types.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "events/base/unique_fd.h"

namespace skein {

// Permits one connection.
struct DirectTicket {
  std::string name;  // the client sends it in the clear, as the server name
  std::string key;   // secret

  static DirectTicket draw();
  static std::optional<DirectTicket> parse(std::string_view text);
  static bool is_name(std::string_view server_name);
  std::string text() const { return name + " " + key; }
};

class DirectConnection {
 public:
  enum class Side : unsigned char { sender, receiver };

  // Begins to connect, without waiting. `addr`: an IP address and a port. Null: that has failed.
  static std::shared_ptr<DirectConnection> dial(const std::string& addr, DirectTicket ticket);
  DirectConnection(UniqueFd socket, DirectTicket ticket, Side side);  // `socket` is non-blocking
  ~DirectConnection();
  DirectConnection(const DirectConnection&) = delete;
  DirectConnection& operator=(const DirectConnection&) = delete;

  bool shake_hands();  // blocks for some seconds at most
  void abort() const;  // ends a call that blocks; is_closed() afterwards

  // The sender's calls:
  bool is_closed() const;
  void add(std::string_view frame);
  bool try_flush();  // does not block. False: flush() has to follow
  bool flush();      // blocks until the kernel has taken everything. False: the connection has failed

  // The receiver's call:
  std::optional<std::string> receive(std::size_t bytes_max);  // blocks. Nothing: the connection has ended

 private:
  bool wait_for(short events, std::chrono::milliseconds limit) const;
  bool read_exactly(char* into, std::size_t size);

  const UniqueFd socket_;
  DirectTicket ticket_;
  SSL* const tls_;  // reads from the socket; writes to memory, so that writing neither blocks nor raises SIGPIPE
  std::string unsent_;
  std::size_t sent_ = 0;  // of unsent_
};

}  // namespace skein
