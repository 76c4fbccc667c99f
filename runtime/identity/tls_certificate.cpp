#include "runtime/identity/tls_certificate.h"

#include <algorithm>

#include "events/base/text_encoding.h"
#include "runtime/identity/openssl.h"
#include "runtime/identity/root_ca.h"

namespace skein {
namespace {

using openssl::Owned;

constexpr std::int64_t kTlsLifeNs = 1080LL * 24 * 3600 * kSecondNs;

bool set_common_name(X509* cert, const std::string& name) {
  const std::string text = name.substr(0, 64);  // the longest that X.509 allows
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), "CN", MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()),
                                    -1, 0) == 1;
}

bool begin_certificate(X509* cert, const std::string& name, EVP_PKEY* key, WallTime now) {
  return X509_set_version(cert, X509_VERSION_3) == 1 && openssl::set_random_serial(cert) &&
         openssl::set_time(X509_getm_notBefore(cert), {now.ns - kBackdatedNs}) &&
         openssl::set_time(X509_getm_notAfter(cert), {now.ns + kTlsLifeNs}) && X509_set_pubkey(cert, key) == 1 &&
         set_common_name(cert, name);
}

// An IP address if `host` is one, otherwise a DNS name.
bool add_host(GENERAL_NAMES* names, const std::string& host) {
  GENERAL_NAME* const name = GENERAL_NAME_new();
  if (ASN1_OCTET_STRING* const address = a2i_IPADDRESS(host.c_str())) {
    GENERAL_NAME_set0_value(name, GEN_IPADD, address);
  } else {
    ASN1_IA5STRING* const text = ASN1_IA5STRING_new();
    if (ASN1_STRING_set(text, host.data(), static_cast<int>(host.size())) != 1) return false;
    GENERAL_NAME_set0_value(name, GEN_DNS, text);
  }
  return sk_GENERAL_NAME_push(names, name) > 0;
}

bool add_hosts(X509* cert, const std::vector<std::string>& hosts) {
  if (hosts.empty()) return true;
  const Owned<GENERAL_NAMES> names{GENERAL_NAMES_new()};
  return std::ranges::all_of(hosts, [&](const std::string& host) { return add_host(names.get(), host); }) &&
         X509_add1_ext_i2d(cert, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

bool add_use(X509* cert, X509* issuer, bool is_server) {
  return X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
         openssl::add_extension(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
         openssl::add_extension(cert, issuer, NID_key_usage, "critical,digitalSignature,keyEncipherment") &&
         openssl::add_extension(cert, issuer, NID_ext_key_usage, is_server ? "serverAuth" : "clientAuth");
}

bool names_host(X509* cert, const std::string& host) {
  return X509_check_ip_asc(cert, host.c_str(), 0) == 1 ||
         X509_check_host(cert, host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace

Result<TlsPair> make_tls_authority(const std::string& name, WallTime now) {
  const Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  const Owned<X509> cert{X509_new()};
  if (!key || !cert || !begin_certificate(cert.get(), name, key.get(), now) ||
      X509_set_issuer_name(cert.get(), X509_get_subject_name(cert.get())) != 1 ||
      !openssl::add_extension(cert.get(), cert.get(), NID_basic_constraints, "critical,CA:TRUE") ||
      !openssl::add_extension(cert.get(), cert.get(), NID_key_usage, "critical,keyCertSign,cRLSign") ||
      X509_sign(cert.get(), key.get(), EVP_sha256()) <= 0)
    return openssl::fault("a certificate authority");
  return TlsPair{openssl::to_pem(cert.get()), openssl::to_pem(key.get())};
}

Result<TlsPair> issue_tls_certificate(const TlsPair& authority, const TlsSubject& subject, WallTime now) {
  const auto issuers = openssl::read_certificates(authority.cert_pem);
  const auto issuer_keys = openssl::read_keys(authority.key_pem);
  if (issuers.size() != 1 || issuer_keys.size() != 1 ||
      X509_check_private_key(issuers.front().get(), issuer_keys.front().get()) != 1)
    return invalid("the certificate authority is damaged, or its key does not match it");
  X509* const issuer = issuers.front().get();
  const Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  const Owned<X509> cert{X509_new()};
  if (!key || !cert || !begin_certificate(cert.get(), subject.name, key.get(), now) ||
      !add_use(cert.get(), issuer, !subject.hosts.empty()) || !add_hosts(cert.get(), subject.hosts) ||
      X509_sign(cert.get(), issuer_keys.front().get(), EVP_sha256()) <= 0)
    return openssl::fault("a certificate for TLS");
  return TlsPair{openssl::to_pem(cert.get()), openssl::to_pem(key.get())};
}

WallTime end_of_certificate(std::string_view pem) {
  const auto certs = openssl::read_certificates(pem);
  return certs.empty() ? WallTime{} : openssl::to_time(X509_get0_notAfter(certs.front().get()));
}

bool is_certificate_for(std::string_view pem, std::string_view authority_pem, const std::vector<std::string>& hosts) {
  const auto certs = openssl::read_certificates(pem), issuers = openssl::read_certificates(authority_pem);
  if (certs.empty() || issuers.empty()) return false;
  return X509_verify(certs.front().get(), X509_get0_pubkey(issuers.front().get())) == 1 &&
         std::ranges::all_of(hosts, [&](const std::string& host) { return names_host(certs.front().get(), host); });
}

std::string public_key_pin(std::string_view pem) {
  const auto certs = openssl::read_certificates(pem);
  CHECK(!certs.empty(), "a certificate is pinned");
  std::string key(static_cast<std::size_t>(i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certs.front().get()), nullptr)), '\0');
  auto* at = reinterpret_cast<unsigned char*>(key.data());
  i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certs.front().get()), &at);
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  EVP_Digest(key.data(), key.size(), reinterpret_cast<unsigned char*>(digest.data()), &size, EVP_sha256(), nullptr);
  return "sha256//" + base64(digest.substr(0, size));
}

}  // namespace skein
