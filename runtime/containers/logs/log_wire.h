// LogWire: the connection of one container's log to where it goes: UDP, TCP, TLS, or a unix socket.
//
// Only connect() blocks, for about ten seconds at most. Over UDP a message counts as sent when the kernel has taken it.
// Threads: one at a time. Errors: unavailable, naming the destination and the reason. The connection is then closed,
// and the message has not been sent, or not all of it.
#pragma once
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_destination.h"

namespace skein {

class LogWire {
 public:
  explicit LogWire(const LogDestination& destination);
  ~LogWire();
  LogWire(const LogWire&) = delete;
  LogWire& operator=(const LogWire&) = delete;

  // False also if the far end has closed a TCP connection between two messages.
  bool is_connected();
  Result<void> connect();
  // Returns false if the socket is full. The caller then sends the same message again when fd() is writable, and at
  // the latest after kTimeout. A TCP connection that has taken nothing for that long has failed.
  Result<bool> send(std::string_view message);
  int fd() const;
  Refusal closed_by_collector() const { return trouble("the connection was closed"); }

  static constexpr std::chrono::milliseconds kTimeout{10'000};

 private:
  struct Stream;  // TCP and TLS, by libcurl
  Result<void> open_socket();
  // These return the number of bytes that were taken, which is 0 if the socket is full.
  Result<std::size_t> send_to_socket(std::string_view bytes);
  Result<std::size_t> send_to_stream(std::string_view bytes);
  Refusal trouble(const std::string& why) const;

  const LogDestination destination_;
  UniqueFd socket_;
  std::unique_ptr<Stream> stream_;
  std::size_t sent_ = 0;  // bytes of the current message
  std::optional<std::chrono::steady_clock::time_point> full_since_;
};

}  // namespace skein
