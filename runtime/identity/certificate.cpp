#include "runtime/identity/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "events/base/ids.h"
#include "runtime/identity/base36.h"
#include "runtime/identity/openssl.h"

namespace skein {
namespace {

using openssl::Owned;

Refusal senseless() {
  ERR_clear_error();
  return {Errc::invalid, "not a certificate of a swarm node"};
}

// The one value of a field; empty if it is missing, there twice, or more than plain text.
std::string field(const X509_NAME* name, int nid) {
  const int at = X509_NAME_get_index_by_NID(name, nid, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(name, nid, at) >= 0) return {};
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
  const std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                         static_cast<std::size_t>(ASN1_STRING_length(value)));
  return text.find('\0') == std::string::npos ? text : std::string{};
}

}  // namespace

std::string role_name(NodeRole role) { return role == MANAGER ? "swarm-manager" : "swarm-worker"; }

Result<CertificateRequest> make_certificate_request() {
  const Owned<EVP_PKEY> key{EVP_EC_gen("P-256")};
  const Owned<X509_REQ> request{X509_REQ_new()};
  const Owned<BIO> out{BIO_new(BIO_s_mem())};
  if (!key || !request || !out || X509_REQ_set_pubkey(request.get(), key.get()) != 1 ||
      X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0 ||
      PEM_write_bio_X509_REQ(out.get(), request.get()) != 1)
    return openssl::fault("a certificate signing request");
  return CertificateRequest{openssl::to_pem(key.get()), openssl::text_of(out.get())};
}

Result<std::string> node_id_of_request(const std::string& csr_pem) {
  const Owned<BIO> text = openssl::reader(csr_pem);
  const Owned<X509_REQ> request{PEM_read_bio_X509_REQ(text.get(), nullptr, nullptr, nullptr)};
  EVP_PKEY* const key = request ? X509_REQ_get0_pubkey(request.get()) : nullptr;
  if (key == nullptr) {
    ERR_clear_error();
    return Refusal{Errc::invalid, "invalid certificate signing request"};
  }
  const std::string der = openssl::der_of(key);
  constexpr std::size_t kIdDigits = 25;
  return sha256_in_base36(der, kIdDigits);
}

Result<PeerIdentity> read_identity(std::string_view chain_pem) {
  const auto chain = openssl::read_certificates(chain_pem);
  if (chain.empty()) return senseless();
  const X509* const cert = chain.front().get();
  const X509_NAME* const name = X509_get_subject_name(cert);
  PeerIdentity peer;
  peer.node_id = field(name, NID_commonName);
  peer.cluster_id = field(name, NID_organizationName);
  const std::string role = field(name, NID_organizationalUnitName);
  if (!is_object_id(peer.node_id) || peer.cluster_id.empty()) return senseless();
  if (role != role_name(MANAGER) && role != role_name(WORKER)) return senseless();
  peer.role = role == role_name(MANAGER) ? MANAGER : WORKER;
  peer.valid_from = openssl::to_time(X509_get0_notBefore(cert));
  peer.valid_until = openssl::to_time(X509_get0_notAfter(cert));
  peer.issued = read_issued_at(cert);
  return peer;
}

Result<void> check_certificate(std::string_view chain_pem, std::string_view roots_pem, WallTime now) {
  const auto chain = openssl::read_certificates(chain_pem);
  const auto roots = openssl::read_certificates(roots_pem);
  const Owned<X509_STORE> store{X509_STORE_new()};
  const Owned<X509_STORE_CTX> context{X509_STORE_CTX_new()};
  if (chain.empty() || roots.empty()) return senseless();
  for (const auto& root : roots) X509_STORE_add_cert(store.get(), root.get());
  STACK_OF(X509)* const between = sk_X509_new_null();
  for (std::size_t i = 1; i < chain.size(); ++i) sk_X509_push(between, chain[i].get());
  X509_STORE_CTX_init(context.get(), store.get(), chain.front().get(), between);
  X509_STORE_CTX_set_time(context.get(), 0, static_cast<time_t>(now.ns / 1'000'000'000));
  const bool trusted = X509_verify_cert(context.get()) == 1;
  const std::string why = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()));
  sk_X509_free(between);
  ERR_clear_error();
  if (!trusted) return Refusal{Errc::unauthenticated, "the certificate is not trusted: " + why};
  return {};
}

Result<std::string> sign_text(const std::string& text, const std::string& key_pem) {
  const auto keys = openssl::read_keys(key_pem);
  const Owned<EVP_MD_CTX> context{EVP_MD_CTX_new()};
  const auto* const bytes = reinterpret_cast<const unsigned char*>(text.data());
  std::size_t size = 0;
  if (keys.empty() || EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, keys.front().get()) != 1 ||
      EVP_DigestSign(context.get(), nullptr, &size, bytes, text.size()) != 1)
    return openssl::fault("a signature");
  std::string signature(size, '\0');
  if (EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, bytes, text.size()) != 1)
    return openssl::fault("a signature");
  signature.resize(size);
  return signature;
}

bool is_signed(const std::string& text, const std::string& signature, std::string_view chain_pem) {
  const auto chain = openssl::read_certificates(chain_pem);
  const Owned<EVP_MD_CTX> context{EVP_MD_CTX_new()};
  EVP_PKEY* const key = chain.empty() ? nullptr : X509_get0_pubkey(chain.front().get());
  const bool good =
      key != nullptr && EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key) == 1 &&
      EVP_DigestVerify(context.get(), reinterpret_cast<const unsigned char*>(signature.data()), signature.size(),
                       reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1;
  ERR_clear_error();
  return good;
}

TlsInfo tls_info_of(const std::string& chain_pem, const std::string& roots_pem) {
  TlsInfo info;
  info.set_trust_root(roots_pem);
  const auto known = openssl::read_certificates(chain_pem + roots_pem);
  for (const auto& issuer : known) {
    EVP_PKEY* const key = X509_get0_pubkey(issuer.get());
    if (key == nullptr || X509_verify(known.front().get(), key) != 1) continue;
    info.set_cert_issuer_subject(openssl::der_of(X509_get_subject_name(issuer.get())));
    info.set_cert_issuer_public_key(openssl::der_of(key));
    break;
  }
  if (!known.empty()) {
    const IssuedAt issued = read_issued_at(known.front().get());
    info.set_issued_term(issued.term.value());
    info.set_issued_index(issued.index.value());
  }
  ERR_clear_error();
  return info;
}

}  // namespace skein
