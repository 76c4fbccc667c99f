// Certifier: decides which certificate is in force for each host of a route, and orders those of the authority.
//
// In force is the certificate from the secret that a route names; else the authority's; until that arrives, one that
// the cluster's own root signs. It is the only writer of certificates and of RouteAuthority.
// The owner gives it changes, answers and the time, and carries out what step() returns. After a step with events, the
// next one waits until the record is folded and followed, or refused (undo()). It keeps nothing that a new leader
// needs. Design: docs/dev/design/certificates.md. Pure, given its ports; one owner.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/certificate/acme_settings.h"
#include "actors/plan/certificate/certifier_facts.h"
#include "actors/plan/certificate/order_attempt.h"
#include "events/domain/decision.h"

namespace skein::plan {

inline constexpr std::size_t kHostsPerStep = 16;
inline constexpr std::size_t kEntriesProbed = 10;
inline constexpr std::int64_t kUnusedKeep_ns = 30 * 24 * kAcmeHour_ns;  // of the authority's; others go after an hour

class Certifier {
 public:
  struct Parts {
    const CertificateCrypto& crypto;
    ReadPayload read;
    Rng& rng;
    bool is_restored = false;  // the log is of a drill or an unconfirmed restore: the authority is never called
  };
  struct Step {
    Decision decision;
    std::vector<std::pair<std::uint64_t, AcmeCall>> calls;  // each with the ticket for its answer
    std::int64_t wake_ns = 0;                               // when the next step is due; 0: only after an input
  };

  explicit Certifier(Parts parts) : parts_{std::move(parts)} {}

  void follow(const Change& change);
  void on_answer(std::uint64_t ticket, AcmeAnswer answer, WallTime now);
  Step step(WallTime now);
  void undo();                                                    // the last step's events were not logged
  Result<Decision> decide(const Command& command, WallTime now);  // RenewCertificate or RemoveCertificate

 private:
  struct Running {
    OrderAttempt attempt;
    std::uint64_t ticket = 0;
  };
  // The order in which hosts get a place: open orders, renewals, first certificates.
  using Turn = std::pair<int, std::string>;

  // certifier.cpp: what is in force.
  void follow_settings();
  void wake_at(const std::string& host, std::int64_t at_ns);
  void look_at(const std::string& host);
  void look_at_unused(const SiteCertificate& state);
  void note_use(const SiteCertificate& state, const WantedHost& wanted);
  Result<bool> install_secret(const SiteCertificate& state, const WantedHost& wanted);
  bool lacks_issuer(const std::string& host, const WantedHost& wanted) const;
  bool needs_own(const SiteCertificate& state, const WantedHost& wanted) const;
  Result<void> install_own(const SiteCertificate& state);
  Result<void> load_root();
  void install(const SiteCertificate& state, RouteCertificatePem pem);
  Event& add_event(const std::string& id);

  // certifier_orders.cpp: the account and the orders.
  std::string why_not_ordered(const std::string& host) const;
  bool has_account() const;
  void look_at_account();
  void register_account();
  void log_account(const std::string& url, const std::string& orders_url, const std::optional<OrderFailure>& failure);
  bool is_from_authority(const SiteCertificate& state) const;  // the one of the settings
  std::string look_at_order(const SiteCertificate& state);
  bool shares_wildcard(const SiteCertificate& state);
  void start_attempt(const SiteCertificate& state);
  std::int64_t paced_until();
  void advance(const SiteCertificate& state, Running& running);
  bool log_progress(const SiteCertificate& state, OrderAttempt& attempt);
  void take_chain(const SiteCertificate& state, OrderAttempt& attempt);
  void log_failure(const SiteCertificate& state, const OrderFailure& failure);
  void close_order(const SiteCertificate& state);  // in the log
  void end_order(const SiteCertificate& state);    // and its attempt
  void look_at_window(const SiteCertificate& state);
  std::uint64_t call(const std::string& host, AcmeCall call);

  Parts parts_;
  CertifierFacts facts_;
  AcmeSettings settings_;
  bool settings_stale_ = true;
  std::string authority_seen_;  // what all hosts depend on, as they were last looked at

  std::set<std::string> due_;                              // hosts; "" is the account
  std::map<std::string, std::int64_t> wakes_;              // by host
  std::set<std::pair<std::int64_t, std::string>> timers_;  // the same, by time
  std::map<std::string, Running> running_;                 // by host
  std::set<Turn> waiting_;                                 // for a place among running_
  std::multiset<std::int64_t> ordered_;                    // when recent orders began
  std::uint64_t last_ticket_ = 0;
  std::map<std::uint64_t, std::string> calls_;  // hosts, by the tickets of calls under way
  std::uint64_t account_ticket_ = 0;            // 0: no call is under way
  std::optional<AcmeAnswer> account_answer_;
  bool account_urged_ = false;  // by a user
  struct Window {
    std::string renewal_id;
    std::int64_t ask_ns = 0;
    std::uint64_t ticket = 0;
    std::optional<AcmeAnswer> answer = {};
  };
  std::map<std::string, Window> windows_;  // for renewal, by host

  // Of the step that is being made, or was made last.
  WallTime now_;
  Step step_;
  std::vector<std::string> decided_;                         // hosts
  std::optional<std::pair<RouteRootCa, std::string>> root_;  // with the digest of its key
};

}  // namespace skein::plan
