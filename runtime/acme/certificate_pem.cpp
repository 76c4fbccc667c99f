// Reads a private key and its chain as people save them, and refuses what a proxy could not load or a client accept.
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/text_file.h"
#include "runtime/acme/certificate_crypto.h"

namespace skein::acme {
namespace {

constexpr std::int64_t kClockTolerance_ns = 300 * kSecondNs;
constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kPemDashes = "-----";

struct PemBlocks {
  std::string certificates;
  std::string keys;
  std::size_t count = 0;
  bool has_encrypted_key = false;
};

// Ignores line ends, indentation and text between the blocks: files are joined with `cat`, and pasted into YAML.
Result<PemBlocks> pem_blocks_of(std::string_view text) {
  PemBlocks blocks;
  for (std::size_t at = text.find(kPemBegin); at != std::string_view::npos; at = text.find(kPemBegin, at)) {
    if (++blocks.count > kRouteChainMax + 2) return invalid("it has more than 16 certificates");
    const std::size_t label_at = at + kPemBegin.size(), label_end = text.find(kPemDashes, label_at);
    const std::string label{text.substr(label_at, label_end - label_at)};
    const std::string last_line = "-----END " + label + std::string{kPemDashes};
    const std::size_t body_at = label_end + kPemDashes.size();
    const std::size_t end = label_end == std::string_view::npos ? label_end : text.find(last_line, body_at);
    if (end == std::string_view::npos) return invalid("a PEM block has no last line");
    std::string body{text.substr(body_at, end - body_at)};
    at = end + last_line.size();
    blocks.has_encrypted_key |= label == "ENCRYPTED PRIVATE KEY" || body.find("Proc-Type:") != std::string::npos;
    if (label != "CERTIFICATE" && !label.ends_with("PRIVATE KEY")) continue;
    std::erase_if(body, [](char c) { return kAsciiSpaces.find(c) != std::string_view::npos; });
    std::string& into = label == "CERTIFICATE" ? blocks.certificates : blocks.keys;
    into += std::string{kPemBegin} + label + "-----\n";
    for (std::size_t line = 0; line < body.size(); line += 64) into += body.substr(line, 64) + "\n";
    into += last_line + "\n";
  }
  return blocks;
}

bool is_for_host(X509* leaf, const CertificateFacts& facts, const std::string& host) {
  if (host.starts_with("*."))
    return std::ranges::any_of(facts.names(), [&](const std::string& name) { return lower_case(name) == host; });
  const unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  return X509_check_ip_asc(leaf, host.c_str(), 0) == 1 ||
         X509_check_host(leaf, host.data(), host.size(), flags, nullptr) == 1;
}

Result<void> check_leaf(X509* leaf, const CertificateFacts& facts, const std::string& host, WallTime now) {
  const auto day = [](std::int64_t ns) { return rfc3339({ns}).substr(0, 19) + "Z"; };
  if (!is_for_host(leaf, facts, host)) {
    if (facts.names().empty()) return invalid("the certificate has no subject alternative name " + host);
    return invalid("the certificate is for " + facts.names(0) + (facts.names_size() > 1 ? " and others" : "") +
                   ", not for " + host);
  }
  if (facts.not_after_ns() <= now.ns) return invalid("the certificate expired at " + day(facts.not_after_ns()));
  if (facts.not_before_ns() > now.ns + kClockTolerance_ns)
    return invalid("the certificate is not valid before " + day(facts.not_before_ns()));
  if ((X509_get_extension_flags(leaf) & EXFLAG_INVALID) != 0) return invalid("the certificate is malformed");
  if ((X509_get_extended_key_usage(leaf) & XKU_SSL_SERVER) == 0)
    return invalid("the extended key usage of the certificate lacks serverAuth");
  return {};
}

// Without roots, which clients have themselves, and without what does not belong to it.
std::vector<X509*> chain_above(X509* leaf, const std::vector<openssl::Owned<X509>>& all) {
  std::vector<X509*> chain{leaf};
  for (bool grew = true; grew;) {
    const auto issuer = std::ranges::find_if(all, [&](const openssl::Owned<X509>& each) {
      return std::ranges::find(chain, each.get()) == chain.end() && X509_self_signed(each.get(), 0) != 1 &&
             X509_check_issued(each.get(), chain.back()) == X509_V_OK;
    });
    grew = issuer != all.end();
    if (grew) chain.push_back(issuer->get());
  }
  return chain;
}

// As a server with Debian's security level loads it.
bool server_can_load(const std::vector<X509*>& chain, EVP_PKEY* key) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> server{SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
  if (!server || EVP_PKEY_is_a(key, "DSA") == 1) return false;
  SSL_CTX_set_security_level(server.get(), 2);
  return SSL_CTX_use_certificate(server.get(), chain.front()) == 1 && SSL_CTX_use_PrivateKey(server.get(), key) == 1 &&
         std::all_of(chain.begin() + 1, chain.end(),
                     [&](X509* cert) { return SSL_CTX_add1_chain_cert(server.get(), cert) == 1; });
}

Result<RouteCertificatePem> route_pem_of(const PemBlocks& blocks, const std::string& host, WallTime now) {
  if (blocks.count == 0) return invalid("it is not in PEM, which has lines such as -----BEGIN CERTIFICATE-----");
  if (blocks.has_encrypted_key) return invalid("the private key has a pass phrase; remove that with \"openssl pkey\"");
  if (blocks.keys.empty()) return invalid("it has no private key; put the key and the chain into one file");
  if (blocks.certificates.empty()) return invalid("it has no certificate; put the key and the chain into one file");
  const auto certificates = openssl::read_certificates(blocks.certificates);
  const auto keys = openssl::read_keys(blocks.keys);
  if (certificates.empty()) return invalid("a certificate is damaged");
  if (keys.empty()) return invalid("the private key is damaged");
  Refusal why = invalid("the private key belongs to none of the certificates");
  std::optional<RouteCertificatePem> best;  // an old and a renewed certificate may have one key
  for (const auto& leaf : certificates)
    for (const auto& key : keys) {
      if (X509_check_private_key(leaf.get(), key.get()) != 1) continue;
      RouteCertificatePem out{{}, facts_of_leaf(leaf.get())};
      const std::vector<X509*> chain = chain_above(leaf.get(), certificates);
      Result<void> fits = check_leaf(leaf.get(), out.facts, host, now);
      if (fits && !server_can_load(chain, key.get()))
        fits = invalid("a key or signature is too weak; use ECDSA or RSA with 2048 bits, and SHA-256");
      if (!fits) why = fits.refusal();
      if (!fits || (best && best->facts.not_after_ns() >= out.facts.not_after_ns())) continue;
      out.lacks_issuer =
          X509_self_signed(leaf.get(), 0) != 1 && std::ranges::none_of(certificates, [&](const auto& each) {
            return X509_check_issued(each.get(), leaf.get()) == X509_V_OK;
          });
      for (X509* cert : chain) out.pem += openssl::to_pem(cert);
      out.pem += openssl::to_pem(key.get());
      best = std::move(out);
    }
  if (best) return *std::move(best);
  return why;
}

}  // namespace

Result<RouteCertificatePem> OpenSslCertificateCrypto::read(const std::string& text, const std::string& host,
                                                           WallTime now) const {
  if (text.size() > kRoutePemBytesMax) return invalid("it is larger than 64 KiB");
  const Result<std::string> decoded = decoded_text(text);
  const Result<PemBlocks> blocks = pem_blocks_of(decoded ? *decoded : text);
  Result<RouteCertificatePem> pem = blocks ? route_pem_of(*blocks, host, now) : blocks.refusal();
  ERR_clear_error();
  return pem;
}

}  // namespace skein::acme
