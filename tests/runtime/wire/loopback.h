// A made-up swarm for the tests of the wire: its root, nodes with real certificates, endpoints that record calls.
//
// Each process has a loopback address of its own, so that a server can come back on its port without a race against
// other tests. Waiting is for conditions, with a limit that only a broken program reaches.
#pragma once
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "runtime/identity/root_ca.h"
#include "runtime/wire/wire_server.h"

namespace skein {

WallTime now();

struct Moving final : Clock {  // the system's, moved on by hand
  WallTime now() const override { return {skein::now().ns + ahead_ns.load()}; }
  std::atomic<std::int64_t> ahead_ns{0};
};

// What came in, in order; take() waits for the next.
template <class T>
class Arrivals {
 public:
  void add(T item) {
    const std::lock_guard lock{mutex_};
    items_.push_back(std::move(item));
    changed_.notify_all();
  }
  std::optional<T> take(std::chrono::milliseconds limit = std::chrono::seconds{60}) {
    std::unique_lock lock{mutex_};
    if (!changed_.wait_for(lock, limit, [this] { return !items_.empty(); })) return std::nullopt;
    T item = std::move(items_.front());
    items_.pop_front();
    return item;
  }
  std::size_t size() const {
    const std::lock_guard lock{mutex_};
    return items_.size();
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<T> items_;
};

template <class Message>
struct NotingSink final : Sink<Message> {
  void put(std::shared_ptr<const Message> message) override { messages.add(std::move(message)); }
  void end(const Refusal& why) override { ends.add(why); }
  Arrivals<std::shared_ptr<const Message>> messages;
  Arrivals<Refusal> ends;
};

struct Attended {
  std::string node_id;
  ToAgentSink answers;
  std::shared_ptr<NotingSink<wire::FromAgent>> said;
};

struct NotingEndpoint final : ManagerEndpoint {
  void deliver(std::vector<raft::Message> messages) override;
  void take_forwarded(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) override;
  void hung_up(const std::string& node_id) override { hang_ups.add(node_id); }
  FromAgentSink attend(const std::string& node_id, ToAgentSink answers) override;

  Arrivals<raft::Message> delivered;
  std::atomic<bool> is_on_grpc_thread = true;  // the last delivery
  Arrivals<std::string> hang_ups;
  Arrivals<Attended> sessions;
  Arrivals<std::function<void(const Outcome&)>> owed;  // commands called "slow" are answered by the test
};

// The root and who has which certificate.
class TestSwarm {
 public:
  explicit TestSwarm(std::string cluster_id = "c1");
  std::shared_ptr<const Credentials> issue(const std::string& node_id, NodeRole role,
                                           std::chrono::seconds life = std::chrono::hours{1},
                                           const IssuedAt& issued = {}) const;
  Result<std::string> certify(const std::string& csr_pem, const std::string& node_id, NodeRole role,
                              std::chrono::seconds life = std::chrono::hours{1}, const IssuedAt& issued = {}) const;
  const RootCa& root() const { return root_; }
  const std::string& cluster_id() const { return cluster_id_; }
  void replace_root();  // the new one is signed by the old one; both are trusted

 private:
  const std::string cluster_id_;
  RootCa root_;
  std::string roots_pem_;
};

// Lets everybody in, whatever the token, and notes who asked.
class OpenGate final : public Enroller {
 public:
  explicit OpenGate(const TestSwarm& swarm) : swarm_{swarm} {}
  Result<wire::TrustReply> trust() override;
  Result<wire::JoinReply> join(const wire::JoinRequest& request, const std::string& seen_addr) override;
  Result<wire::Certificate> renew(const PeerIdentity&, const wire::RenewRequest&) override {
    return wire::Certificate{};
  }
  Result<wire::Certificate> readmit(const wire::ReadmitRequest&) override { return wire::Certificate{}; }

  Arrivals<wire::JoinRequest> joined;

 private:
  const TestSwarm& swarm_;
};

// Credentials that can be changed while servers and clients use them.
class Holder {
 public:
  explicit Holder(std::shared_ptr<const Credentials> first) : now_{std::move(first)} {}
  void set(std::shared_ptr<const Credentials> next) {
    const std::lock_guard lock{mutex_};
    now_ = std::move(next);
  }
  CredentialsSource source() {
    return [this] {
      const std::lock_guard lock{mutex_};
      return now_;
    };
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<const Credentials> now_;
};

std::string object_id(char letter);  // 25 times the letter
std::string loopback();              // this process's own address

// A manager with its server.
struct Host {
  Host(const TestSwarm& swarm, char letter, std::shared_ptr<Enroller> enroller = nullptr);
  void start(int port = 0);
  std::string addr() const { return loopback() + ":" + std::to_string(server->port()); }

  const std::string id;
  Holder credentials;
  std::shared_ptr<NotingEndpoint> endpoint = std::make_shared<NotingEndpoint>();
  std::shared_ptr<Enroller> enroller;
  Moving clock;
  void fold(const std::string& node_id, const std::function<void(Node&)>& edit, LogIndex revision);  // as the log says
  void remove(const std::string& node_id);

  std::shared_ptr<Revocations> revocations = std::make_shared<Revocations>();
  WireVersions versions;
  PeerHeard heard;
  std::unique_ptr<WireServer> server;
};

RaftPeer peer(const std::string& id, const std::string& addr);
raft::Message heartbeat(const std::string& from, const std::string& to, std::uint64_t term);

}  // namespace skein
