// WordCrypto: keys and certificates as words. A PEM text is "HOST NOT_AFTER_NS KEY KEY", with the same key twice.
#pragma once
#include <cstdint>
#include <sstream>
#include <string>

#include "actors/ports/certificate_ports.h"

namespace skein {

inline constexpr std::int64_t kSimulatedDay_ns = 86'400 * kSecondNs;

class WordCrypto final : public CertificateCrypto {
 public:
  Result<std::string> make_key() const override { return "key" + std::to_string(++keys); }
  Result<std::string> thumbprint_of(const std::string& key) const override { return "of-" + key; }

  Result<RouteRootCa> make_root(const std::string&, WallTime now) const override {
    return RouteRootCa{"root", *make_key(), now.ns + 1000 * kSimulatedDay_ns};
  }

  Result<RouteCertificatePem> sign(const RouteRootCa&, const std::string& host, WallTime now) const override {
    const std::string key = *make_key();
    return read(host + " " + std::to_string(now.ns + 90 * kSimulatedDay_ns) + " " + key + " " + key, host, now);
  }

  Result<RouteCertificatePem> read(const std::string& text, const std::string& host, WallTime now) const override {
    ++reads;
    std::string name, certified, key;
    std::int64_t end_ns = 0;
    std::istringstream{text} >> name >> end_ns >> certified >> key;
    if (name != host || key != certified || end_ns <= now.ns) return Refusal{Errc::invalid, "it does not fit"};
    RouteCertificatePem pem{text, {}};
    pem.facts.set_not_before_ns(now.ns);
    pem.facts.set_not_after_ns(end_ns);
    pem.facts.set_renewal_id("id-" + std::to_string(reads));
    return pem;
  }

  mutable int keys = 0;
  mutable int reads = 0;
};

}  // namespace skein
