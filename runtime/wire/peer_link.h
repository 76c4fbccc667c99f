// PeerLink: the way to one other manager: a channel, and on it one stream for Raft's messages. If the peer offers
// a direct connection (direct/direct_server.h), the messages take that for as long as both it and the stream last.
//
// Only the node with the peer's id is taken at the other end. The stream is opened when there is something to send,
// also after it broke (the channel pauses between attempts). Messages wait while it opens, a bounded number, of which
// the oldest are dropped; when it breaks or cannot be opened they are lost. When this node gets other credentials, a
// new stream is opened with them and the old one closed once its last message is out. Threads: any; nothing blocks.
// Shared, because streams under way keep it.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/gateway.h"
#include "events/proto/wire.grpc.pb.h"
#include "events/raft/message.h"
#include "runtime/system/mutex.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/direct/direct_connection.h"
#include "runtime/wire/live_calls.h"
#include "runtime/wire/tls.h"

namespace skein {

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  struct Parts {
    std::string node_id;
    std::string addr;      // host:port
    std::string own_addr;  // told to the peer; empty: not
    CredentialsSource credentials;
    std::shared_ptr<LiveCalls> calls;
    WorkPool& waits;  // outlives the calls
  };
  explicit PeerLink(Parts parts) : parts_{std::move(parts)} {}

  const std::string& addr() const { return parts_.addr; }
  void send(raft::Message message);
  void forward(wire::ForwardedCommand command, std::function<void(const Outcome&)> reply);
  void close();  // no more messages; those that wait still go out if the stream is open

 private:
  class Stream;
  struct Unsent {
    raft::Message message;
    std::size_t bytes;  // an estimate, made once: serializing a record changes its cached size
  };

  void renew_channel() REQUIRES(mutex_);
  void pump() REQUIRES(mutex_);
  wire::RaftBatch next_batch() REQUIRES(mutex_);
  void resume(Stream& stream) REQUIRES(mutex_);
  void retire() REQUIRES(mutex_);
  void connect_directly(Stream& stream) REQUIRES(mutex_);
  void send_directly(Stream& stream) REQUIRES(mutex_);
  void drop_direct(Stream& stream) const REQUIRES(mutex_);

  // From jobs that have waited for a direct connection.
  void connected(Stream& stream, bool has_succeeded);
  void flushed(Stream& stream, bool has_succeeded);

  // From the streams' reactions.
  void opened(Stream& stream);
  void written(Stream& stream);
  void over(Stream& stream);
  void ended(const grpc::Status& status);

  const Parts parts_;
  Mutex mutex_;  // also guards the states of the streams
  std::shared_ptr<const Credentials> shown_ GUARDED_BY(mutex_);
  std::shared_ptr<grpc::Channel> channel_ GUARDED_BY(mutex_);
  Stream* stream_ GUARDED_BY(mutex_) = nullptr;  // the one to write to
  std::deque<Unsent> waiting_ GUARDED_BY(mutex_);
  std::size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::string trouble_ GUARDED_BY(mutex_);  // as last logged; empty: the peer was reached since
};

}  // namespace skein
