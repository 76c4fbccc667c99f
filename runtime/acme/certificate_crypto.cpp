#include "runtime/acme/certificate_crypto.h"

#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "events/base/text_encoding.h"
#include "runtime/acme/acme_answers.h"
#include "runtime/acme/jws.h"

namespace skein::acme {
namespace {

constexpr std::int64_t kRouteBackdated_ns = 3600 * kSecondNs;  // for clients whose clock is behind
constexpr std::size_t kCommonNameMax = 64;
constexpr int kNamesShownMax = 100;

std::string_view bytes_of_string(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

std::string part_of_name(const X509_NAME* name, int nid) {
  const int at = X509_NAME_get_index_by_NID(name, nid, -1);
  unsigned char* utf8 = nullptr;
  const int size = at < 0 ? 0 : ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
  std::string text = size <= 0 ? "" : one_line({reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size)});
  OPENSSL_free(utf8);
  return text;
}

std::string renewal_id_of(X509* leaf) {
  const ASN1_OCTET_STRING* issuer_key = X509_get0_authority_key_id(leaf);
  std::string serial{bytes_of_string(X509_get0_serialNumber(leaf))};
  if (issuer_key == nullptr || serial.empty() || ASN1_STRING_length(issuer_key) > 64 || serial.size() > 64) return {};
  if ((static_cast<unsigned char>(serial.front()) & 0x80U) != 0) serial.insert(0, 1, '\0');  // as in DER
  return base64url(bytes_of_string(issuer_key)) + "." + base64url(serial);
}

bool fill_route_certificate(X509* cert, EVP_PKEY* key, const std::string& name, WallTime now, std::int64_t end_ns) {
  return X509_set_version(cert, X509_VERSION_3) == 1 && openssl::set_random_serial(cert) &&
         openssl::set_time(X509_getm_notBefore(cert), {now.ns - kRouteBackdated_ns}) &&
         openssl::set_time(X509_getm_notAfter(cert), {end_ns}) && X509_set_pubkey(cert, key) == 1 &&
         set_common_name(X509_get_subject_name(cert), name) &&
         openssl::add_extension(cert, cert, NID_subject_key_identifier, "hash");
}

}  // namespace

bool set_common_name(X509_NAME* subject, const std::string& name) {
  return name.size() > kCommonNameMax ||
         X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) == 1;
}

openssl::Owned<GENERAL_NAMES> alternative_names(const std::string& host) {
  const bool is_address = openssl::Owned<ASN1_STRING>{a2i_IPADDRESS(host.c_str())} != nullptr;
  openssl::Owned<GENERAL_NAMES> names{GENERAL_NAMES_new()};
  GENERAL_NAME* name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, is_address ? GEN_IPADD : GEN_DNS, host.c_str(), 0);
  if (names && name != nullptr && sk_GENERAL_NAME_push(names.get(), name) > 0) return names;
  GENERAL_NAME_free(name);
  return nullptr;
}

CertificateFacts facts_of_leaf(X509* leaf) {
  CertificateFacts facts;
  const std::string organization = part_of_name(X509_get_issuer_name(leaf), NID_organizationName);
  const std::string name = part_of_name(X509_get_issuer_name(leaf), NID_commonName);
  facts.set_issuer(organization.empty() || name.empty() ? organization + name : organization + " " + name);
  const openssl::Owned<GENERAL_NAMES> names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(leaf, NID_subject_alt_name, nullptr, nullptr))};
  for (int i = 0; i < std::min(sk_GENERAL_NAME_num(names.get()), kNamesShownMax); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type == GEN_DNS) facts.add_names(one_line(bytes_of_string(static_cast<const ASN1_STRING*>(value))));
  }
  facts.set_serial(hex(bytes_of_string(X509_get0_serialNumber(leaf)).substr(0, 64)));
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(leaf, EVP_sha256(), digest.data(), &size) == 1)
    facts.set_fingerprint(hex({reinterpret_cast<const char*>(digest.data()), size}));
  facts.set_not_before_ns(openssl::to_time(X509_get0_notBefore(leaf)).ns);
  facts.set_not_after_ns(openssl::to_time(X509_get0_notAfter(leaf)).ns);
  facts.set_renewal_id(renewal_id_of(leaf));
  ERR_clear_error();
  return facts;
}

Result<std::string> OpenSslCertificateCrypto::make_key() const {
  const openssl::Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  std::string pem = key ? openssl::to_pem(key.get()) : std::string{};
  if (pem.empty()) return openssl::fault("a key");
  return pem;
}

Result<std::string> OpenSslCertificateCrypto::thumbprint_of(const std::string& key_pem) const {
  return jwk_thumbprint(key_pem);
}

Result<RouteRootCa> OpenSslCertificateCrypto::make_root(const std::string& cluster_id, WallTime now) const {
  const openssl::Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  const openssl::Owned<X509> cert{X509_new()};
  const std::string name = "Skein cluster " + cluster_id.substr(0, 12);
  if (!key || !cert || !fill_route_certificate(cert.get(), key.get(), name, now, now.ns + kRouteRootLife_ns) ||
      X509_set_issuer_name(cert.get(), X509_get_subject_name(cert.get())) != 1 ||
      !openssl::add_extension(cert.get(), cert.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !openssl::add_extension(cert.get(), cert.get(), NID_key_usage, "critical,keyCertSign,cRLSign") ||
      X509_sign(cert.get(), key.get(), EVP_sha256()) <= 0)
    return openssl::fault("the root certificate for sites");
  return RouteRootCa{openssl::to_pem(cert.get()), openssl::to_pem(key.get()),
                     openssl::to_time(X509_get0_notAfter(cert.get())).ns};
}

Result<RouteCertificatePem> OpenSslCertificateCrypto::sign(const RouteRootCa& root, const std::string& host,
                                                           WallTime now) const {
  const auto roots = openssl::read_certificates(root.cert_pem);
  const auto root_keys = openssl::read_keys(root.key_pem);
  if (roots.size() != 1 || root_keys.size() != 1) return Refusal{Errc::fault, "the root for sites is damaged"};
  X509* const issuer = roots.front().get();
  const openssl::Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  const openssl::Owned<X509> cert{X509_new()};
  const openssl::Owned<GENERAL_NAMES> names = alternative_names(host);
  const int is_critical = host.size() > kCommonNameMax ? 1 : 0;  // RFC 5280: if the subject is empty
  if (!key || !cert || !names ||
      !fill_route_certificate(cert.get(), key.get(), host, now, now.ns + kRouteCertificateLife_ns) ||
      X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer)) != 1 ||
      !openssl::add_extension(cert.get(), issuer, NID_basic_constraints, "critical,CA:FALSE") ||
      !openssl::add_extension(cert.get(), issuer, NID_key_usage, "critical,digitalSignature") ||
      !openssl::add_extension(cert.get(), issuer, NID_ext_key_usage, "serverAuth") ||
      !openssl::add_extension(cert.get(), issuer, NID_authority_key_identifier, "keyid") ||
      X509_add1_ext_i2d(cert.get(), NID_subject_alt_name, names.get(), is_critical, X509V3_ADD_DEFAULT) != 1 ||
      X509_sign(cert.get(), root_keys.front().get(), EVP_sha256()) <= 0)
    return openssl::fault("the certificate of a site");
  return RouteCertificatePem{openssl::to_pem(cert.get()) + openssl::to_pem(key.get()), facts_of_leaf(cert.get())};
}

}  // namespace skein::acme
