// Rules for orders: when to try again, when to renew, and the words for failures.
//
// The times keep a cluster within the limits of Let's Encrypt: 5 failed validations of a name in an hour, 1,152 in a
// row, and 300 orders in three hours. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>

#include "actors/ports/certificate_ports.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kAcmeMinute_ns = 60 * kSecondNs;
inline constexpr std::int64_t kAcmeHour_ns = 60 * kAcmeMinute_ns;
inline constexpr std::size_t kAttemptsAtOnce = 8;
inline constexpr std::size_t kOrdersPerPeriod = 250;
inline constexpr std::int64_t kOrderPeriod_ns = 3 * kAcmeHour_ns;
inline constexpr int kFailedOrdersPerHour = 4;  // of one host

struct OrderFailure {
  std::string text;
  bool lasting = false;             // the order is over, and a new one will probably fail, too
  std::int64_t retry_after_ns = 0;  // the duration that the authority asks for; 0: none
  bool account_gone = false;
};

// `host` is empty for the account.
OrderFailure failure_of(const AcmeError& error, std::int64_t retry_after_ns, const std::string& host);

// The problem after one more failure. `expires_ns`: of the certificate that is to be renewed; 0: there is none.
CertificateProblem problem_after(const CertificateProblem& before, const OrderFailure& failure,
                                 const std::string& settings, std::int64_t expires_ns, WallTime now);
// Not before this time may it be tried again with these settings; 0: at any time.
std::int64_t retry_time(const CertificateProblem& problem, const std::string& settings, WallTime now);
// By kFailedOrdersPerHour, unless the last failure was at another authority; 0: at any time.
std::int64_t next_order_time(const SiteCertificate& state, const std::string& settings, WallTime now);

// After two thirds of its lifetime. If that is over, after a third of what remains, so that no authority causes a loop.
std::int64_t renewal_time(const CertificateFacts& facts, WallTime now);

bool is_address_host(const std::string& host);  // an IP address, for which nothing is ordered
std::string without_wildcard(const std::string& host);

}  // namespace skein::plan
