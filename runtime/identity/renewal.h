// Renewal: keeps this node's certificate good, in time and without a restart.
//
// Renews at a random moment between 50 % and 80 % of the certificate's life, and at once when the swarm wishes this
// node another role, has another root sign, or was begun anew (so that the certificate says so to managers that were
// left behind). After a failure it tries again, after 1 s first, then twice as long each time up to 5 min. Every
// certificate gets a new key. A certificate that has expired (the machine was off) or is not valid yet (a clock was
// ahead) is replaced in the same way; `ask` chooses the call for that.
// Threads: a pool of its own, which alone calls `ask`. follow() from one at a time, the others from any; only stop()
// blocks. Source: swarmkit ca/renewer.go (swarm-features 13.1).
#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/rng.h"
#include "events/proto/wire.pb.h"
#include "runtime/identity/node_identity.h"
#include "runtime/system/published.h"
#include "runtime/system/work_pool.h"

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
    std::function<void(const std::string& text)> report;  // for the operator's log: renewed, or why not
  };
  explicit Renewal(Parts parts);
  ~Renewal() { stop(); }
  void start();  // before this, news is only remembered
  void stop();   // waits for a call of `ask` in progress: end that first

  // What the swarm asks for: the role, the issuer, the roots to trust. Only the leader says it; other news is ignored.
  void follow(const wire::SwarmNews& news);
  void renew_now();   // even if the certificate is as the swarm asks
  void look_again();  // for example after the clock has jumped

 private:
  struct Wanted {
    std::optional<NodeRole> role;
    std::string issuer;
    Term term;  // of the leader that spoke last
    std::string roots;
    std::uint64_t changes = 0;  // of role or issuer
  };
  // These run on the pool.
  void look();
  void look_later(std::chrono::nanoseconds pause);
  void take_news();
  bool is_due() const;
  bool is_as_wanted() const;
  Result<void> renew();
  void settle(const Result<void>& renewed);

  const Parts parts_;
  Published<Wanted> wanted_{Wanted{}};
  std::atomic<bool> running_ = false;
  std::atomic<bool> urgent_ = false;  // from renew_now() until a renewal succeeds
  // Used by jobs of the pool only.
  std::shared_ptr<const Wanted> taken_ = wanted_.get();
  WallTime due_;
  std::int64_t not_before_ns_ = 0;  // after a failure; by the monotonic clock
  int failures_ = 0;
  std::optional<std::chrono::steady_clock::time_point> next_look_;
  WorkPool pool_{1};
};

}  // namespace skein
