// SiteCrypto with OpenSSL: the cluster's root for sites, what it signs, and the reading of others' certificates.
//
// Threads: any. Errors: invalid for what read() is given, else fault.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>

#include "actors/ports/certificate_ports.h"
#include "runtime/identity/openssl.h"

namespace skein::acme {

inline constexpr std::int64_t kSiteLife_ns = kSecondNs * 90 * 86'400;
inline constexpr std::int64_t kSiteRootLife_ns = kSecondNs * 20 * 365 * 86'400;
inline constexpr std::size_t kSitePemBytesMax = 64 * 1024;
inline constexpr std::size_t kSiteChainMax = 16;  // certificates in one text

class OpenSslSiteCrypto final : public SiteCrypto {
 public:
  Result<std::string> make_key() const override;
  Result<std::string> thumbprint_of(const std::string& key_pem) const override;
  Result<SiteRoot> make_root(const std::string& cluster_id, WallTime now) const override;
  Result<SitePem> sign(const SiteRoot& root, const std::string& host, WallTime now) const override;
  Result<SitePem> read(const std::string& text, const std::string& host, WallTime now) const override;  // site_pem.cpp
};

CertificateFacts facts_of_leaf(X509* leaf);
openssl::Owned<GENERAL_NAMES> alternative_names(const std::string& host);  // a name or an address; null: it failed
bool set_common_name(X509_NAME* subject, const std::string& name);         // leaves out a name that is too long

}  // namespace skein::acme
