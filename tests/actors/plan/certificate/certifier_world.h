// A leader's Certifier with a log in memory, a simulated clock and a simulated authority.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/certificate/certifier.h"
#include "tests/support/word_crypto.h"

namespace skein::plan {

struct SimulatedAuthority {
  struct Order {
    std::string host;
    std::int64_t at_ns = 0;
    AcmeAnswer::Status status = AcmeAnswer::Status::pending;
    bool challenged = false;
    std::string key = {};
  };
  AcmeAnswer answer(const AcmeCall& call);
  AcmeAnswer answer_about(Order& order, const AcmeCall& call);

  std::vector<Order> orders;
  std::vector<AcmeCall::Kind> calls;
  std::map<std::string, std::string> records;  // of DNS
  bool validates = true;
  bool entries_answer = true;
  std::int64_t life_ns = 90 * kSimulatedDay_ns;
  std::function<std::optional<AcmeAnswer>(const AcmeCall&)> intercept;
};

class CertifierWorld {
 public:
  CertifierWorld();

  void set(const std::string& setting, const std::string& value);
  void route(const std::string& service, const std::string& host, const std::string& secret = {});
  void remove_service(const std::string& service);
  void put_secret(const std::string& name, const std::string& text);
  Result<void> renew(const std::string& host);
  void change_leader();
  void pass(std::int64_t ns);  // makes all steps that are due within this time

  SiteCertificatePtr certificate(const std::string& host) const;
  std::size_t unused_payloads() const;  // stored, although the state does not refer to them
  std::size_t lost_payloads() const;

  WordCrypto crypto;
  SimulatedAuthority authority;
  View view;
  WallTime now{20'000 * kSimulatedDay_ns};
  bool is_restored = false;
  // Asked before a record is logged, before a call arrives and before its answer does. True: the leader is lost there.
  std::function<bool()> crashes = [] { return false; };

 private:
  void log(Decision decision);
  void log(Event event);
  bool carry_out(Certifier::Step step);  // false: the leader was lost

  SeededRng rng_{7};
  std::map<std::string, Payload> payloads_;
  std::unique_ptr<Certifier> certifier_;
};

}  // namespace skein::plan
