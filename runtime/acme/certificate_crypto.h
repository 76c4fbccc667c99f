// CertificateCrypto with OpenSSL: the cluster's root for routes, what it signs, and the reading of others'
// certificates.
//
// Threads: any. Errors: invalid for what read() is given, else fault.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>

#include "actors/ports/certificate_ports.h"
#include "runtime/identity/openssl.h"

namespace skein::acme {

inline constexpr std::int64_t kRouteCertificateLife_ns = kSecondNs * 90 * 86'400;
inline constexpr std::int64_t kRouteRootLife_ns = kSecondNs * 20 * 365 * 86'400;
inline constexpr std::size_t kRoutePemBytesMax = 64 * 1024;
inline constexpr std::size_t kRouteChainMax = 16;  // certificates in one text

class OpenSslCertificateCrypto final : public CertificateCrypto {
 public:
  Result<std::string> make_key() const override;
  Result<std::string> thumbprint_of(const std::string& key_pem) const override;
  Result<RouteRootCa> make_root(const std::string& cluster_id, WallTime now) const override;
  Result<RouteCertificatePem> sign(const RouteRootCa& root, const std::string& host, WallTime now) const override;
  Result<RouteCertificatePem> read(const std::string& text, const std::string& host,
                                   WallTime now) const override;  // certificate_pem.cpp
};

CertificateFacts facts_of_leaf(X509* leaf);
openssl::Owned<GENERAL_NAMES> alternative_names(const std::string& host);  // a name or an address; null: it failed
bool set_common_name(X509_NAME* subject, const std::string& name);         // leaves out a name that is too long

}  // namespace skein::acme
