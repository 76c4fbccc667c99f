// OrderAttempt: one attempt to get a certificate for a host from the authority (RFC 8555), one call at a time.
//
//   check -> (the order's key is logged) -> create or find -> (its URL is logged) -> read the order, and by its status:
//     pending  read the authorization; log and publish the record (dns-01), or wait for the entry nodes (http-01);
//              start the challenge
//     ready    finalize          processing  wait          valid  download          invalid  read the cause
//
// The authority's status chooses each step, so an attempt can continue any order of which the log has the key. Pure.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/certificate/order_rules.h"
#include "actors/ports/certificate_ports.h"

namespace skein::plan {

inline constexpr std::int64_t kProbePatience_ns = 20 * kSecondNs;      // for entry nodes, and for a second proof
inline constexpr std::int64_t kAttemptLimit_ns = 20 * kAcmeMinute_ns;  // then it fails, and its order stays

class OrderAttempt {
 public:
  struct Start {
    std::string host;
    std::shared_ptr<const AcmeLogin> login;
    std::string thumbprint;
    std::string orders_url;
    std::string dns_program;                // empty: http-01
    std::string renewal_id;                 // of the certificate that it replaces; may be empty
    std::optional<CertificateOrder> order;  // that an earlier attempt has left
  };
  OrderAttempt(Start start, WallTime now);

  // The next call, if it is due and none is under way. The caller adds `addresses` and `key_pem`, and has logged what
  // needs_order(), url() and dns() say.
  std::optional<AcmeCall> take_call(WallTime now);
  void on_answer(const AcmeAnswer& answer, WallTime now);  // REQUIRES: a call is under way
  void fail(OrderFailure failure) { failure_ = std::move(failure); }

  std::int64_t due_ns() const { return calling_ ? 0 : due_ns_; }  // 0: it waits for an answer
  bool needs_order() const { return checked_; }
  const std::string& url() const { return url_; }
  const DnsProof& dns() const { return dns_; }  // without a program: none
  const std::string& warning() const { return warning_; }
  // At most one of these two is set, and ends the attempt.
  const std::optional<std::string>& chain() const { return chain_; }
  const std::optional<OrderFailure>& failure() const { return failure_; }

 private:
  using Kind = AcmeCall::Kind;

  void next(Kind kind, std::string url = {});
  void read_order_later(const AcmeAnswer& answer, WallTime now);
  void on_entries(const AcmeAnswer& answer, WallTime now);
  void on_order_known(const AcmeAnswer& answer, WallTime now);
  void on_name(const AcmeAnswer& answer);
  void begin_order();
  void on_order(const AcmeAnswer& answer, WallTime now);
  void on_authorization(const AcmeAnswer& answer, WallTime now);
  void await_proof(const AcmeAnswer& answer, WallTime now);
  void on_success(const AcmeAnswer& answer, WallTime now);

  Start start_;
  std::int64_t begun_ns_;
  Kind kind_;  // of the call that is next or under way
  std::string call_url_;
  std::int64_t due_ns_;
  bool calling_ = false;
  std::shared_ptr<AcmeSession> session_;
  bool checked_ = false;
  std::vector<std::string> silent_;  // entry nodes
  bool an_entry_answers_ = false;
  std::string url_;
  std::string challenge_url_;         // set: this attempt starts the challenge, or has done so
  std::int64_t patience_end_ns_ = 0;  // for entry nodes to know of the order, then for a proof that fails
  bool finalized_ = false;
  std::optional<AcmeError> order_cause_;  // set: the order is invalid
  std::int64_t pause_ns_;
  DnsProof dns_;
  std::string warning_;
  std::optional<std::string> chain_;
  std::optional<OrderFailure> failure_;
};

}  // namespace skein::plan
