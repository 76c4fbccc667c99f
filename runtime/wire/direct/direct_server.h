// DirectServer: the receiving ends of the direct connections on which other managers send Raft's messages.
//
// Each belongs to a Deliver stream, which has authenticated the sender and has given it the ticket. A connection with
// any other name is closed unread. The first frame has, in decimal, the number of batches that were sent on the stream
// before; each further one is a batch.
// Threads: any. A connection has a thread that only reads it, so that other traffic cannot delay heartbeats.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/direct/direct_connection.h"

namespace skein {

// What a stream shares with its connection. The ticket is valid while the stream keeps this.
class DirectOffer {
 public:
  struct Handlers {
    std::function<bool(const std::string& batch)> take;  // false: the connection is closed
    std::function<void()> lost;                          // after the last batch, if cancel() has ended the connection
  };
  explicit DirectOffer(Handlers handlers) : handlers_{std::move(handlers)} {}

  const DirectTicket& ticket() const { return ticket_; }
  void count_stream_batch();
  void end_stream();  // the connection is still read to its end
  void cancel() { cancelled_.request_stop(); }

  void serve(UniqueFd socket);  // blocks until the connection has ended

 private:
  bool wait_for_stream(const std::string& batches) const;

  const Handlers handlers_;
  const DirectTicket ticket_ = DirectTicket::draw();
  std::atomic<std::uint64_t> stream_batches_{0};  // the highest bit: no more will be waited for
  std::stop_source cancelled_;
};

class DirectServer {
 public:
  DirectServer() = default;
  ~DirectServer() { stop(); }
  DirectServer(const DirectServer&) = delete;
  DirectServer& operator=(const DirectServer&) = delete;

  std::shared_ptr<DirectOffer> offer(DirectOffer::Handlers handlers);
  void take(UniqueFd socket, const std::string& server_name);
  void stop();  // no handler runs after it

 private:
  static constexpr std::size_t kConnectionsMax = 64;  // further senders keep using their streams

  std::map<std::string, std::weak_ptr<DirectOffer>> unused_;  // by the ticket's name; owned by the event loop
  std::stop_source stopping_;
  WorkPool readers_{kConnectionsMax};
  Watcher loop_;
};

}  // namespace skein
