// Renewal: keeps this node's certificate good, in time and without a restart.
//
// Renews at a random moment between 50 % and 80 % of the certificate's life, and at once when the swarm wishes this
// node another role, has another root sign, or was begun anew (so that the certificate says so to managers that were
// left behind). After a failure it tries again, after 1 s first, then twice as long each time up to 5 min. Every
// certificate gets a new key. A certificate that has expired (the machine was off) or is not valid yet (a clock was
// ahead) is replaced in the same way; `ask` chooses the call for that.
// Threads: one of its own, which alone calls `ask`; follow() from any, returns at once. The destructor waits for a call
// of `ask` under way: end that first. Source: swarmkit ca/renewer.go (swarm-features 13.1).
#pragma once
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/rng.h"
#include "events/proto/wire.pb.h"
#include "runtime/identity/node_identity.h"

namespace skein {

// The moment to renew a certificate at.
WallTime renewal_time(const PeerIdentity& self, Rng& rng);

class Renewal {
 public:
  struct Parts {
    NodeIdentity& identity;
    const Clock& clock;
    std::unique_ptr<Rng> rng;
    // A manager's answer to a request for a certificate. Blocks.
    std::function<Result<wire::Certificate>(const std::string& csr_pem)> ask;
    std::function<void(const std::string& text)> tell;  // for the operator's log: renewed, or why not
  };
  explicit Renewal(Parts parts);
  ~Renewal();

  // What the swarm wishes: the role, the issuer, the roots to trust. Only the leader says it; other news is ignored.
  void follow(const wire::SwarmNews& news);
  void renew_now();   // whatever is wished
  void look_again();  // the clock has jumped (tests)

 private:
  void run();
  bool take_roots(std::unique_lock<std::mutex>& lock);
  bool is_due() const;        // REQUIRES mutex_
  bool is_as_wished() const;  // REQUIRES mutex_
  Result<void> renew();
  void settle(const Result<void>& renewed);

  const Parts parts_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable wake_;
  bool ending_ = false;
  std::optional<NodeRole> role_;
  std::string issuer_;
  Term term_;          // of the leader that spoke last
  std::string roots_;  // to be written down
  WallTime due_;
  std::int64_t not_before_ns_ = 0;  // after a failure; by the monotonic clock
  int failures_ = 0;
  std::thread thread_;  // last: it uses the others
};

}  // namespace skein
