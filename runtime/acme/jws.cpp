#include "runtime/acme/jws.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "events/base/text_encoding.h"
#include "runtime/acme/certificate_crypto.h"
#include "runtime/identity/openssl.h"

namespace skein::acme {
namespace {

using nlohmann::json;
using openssl::Owned;

constexpr int kCoordinateBytes = 32;

const unsigned char* unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* writable_bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

Owned<EVP_PKEY> only_key(const std::string& pem) {
  auto keys = openssl::read_keys(pem);
  return keys.size() == 1 ? std::move(keys.front()) : nullptr;
}

// Empty: it is too large.
std::string padded_number(const BIGNUM* number) {
  std::string bytes(kCoordinateBytes, '\0');
  return BN_bn2binpad(number, writable_bytes(bytes), kCoordinateBytes) == kCoordinateBytes ? bytes : std::string{};
}

std::string coordinate_of(const EVP_PKEY* key, const char* name) {
  BIGNUM* number = nullptr;
  if (key == nullptr || EVP_PKEY_get_bn_param(key, name, &number) != 1) return {};
  return base64url(padded_number(Owned<BIGNUM>{number}.get()));
}

// R and S, where OpenSSL gives DER. Empty: it failed.
std::string es256_signature(EVP_PKEY* key, const std::string& input) {
  const Owned<EVP_MD_CTX> context{EVP_MD_CTX_new()};
  std::array<unsigned char, 80> der{};
  std::size_t size = der.size();
  if (key == nullptr || !context || EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key) != 1 ||
      EVP_DigestSign(context.get(), der.data(), &size, unsigned_bytes(input), input.size()) != 1)
    return {};
  const unsigned char* from = der.data();
  const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> parts{
      d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)), &ECDSA_SIG_free};
  if (!parts) return {};
  return padded_number(ECDSA_SIG_get0_r(parts.get())) + padded_number(ECDSA_SIG_get0_s(parts.get()));
}

template <class Sign>
Result<json> signed_message(const json& header, std::string_view payload, const Sign& sign) {
  const std::string head = base64url(header.dump(-1, ' ', false, json::error_handler_t::replace));
  const std::string body = base64url(payload);
  const std::string signature = sign(head + "." + body);
  if (signature.empty()) return openssl::fault("the signature of a request");
  return json{{"protected", head}, {"payload", body}, {"signature", base64url(signature)}};
}

}  // namespace

std::string base64url(std::string_view bytes) {
  std::string text = base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::string digest_in_base64url(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(unsigned_bytes(bytes), bytes.size(), writable_bytes(digest));
  return base64url(digest);
}

Result<json> public_jwk(const std::string& key_pem) {
  const Owned<EVP_PKEY> key = only_key(key_pem);
  const std::string x = coordinate_of(key.get(), OSSL_PKEY_PARAM_EC_PUB_X);
  const std::string y = coordinate_of(key.get(), OSSL_PKEY_PARAM_EC_PUB_Y);
  if (x.empty() || y.empty()) return openssl::fault("the public key of the account");
  return json{{"crv", "P-256"}, {"kty", "EC"}, {"x", x}, {"y", y}};
}

// nlohmann::json writes the members sorted and without spaces, as the RFC asks.
Result<std::string> jwk_thumbprint(const std::string& key_pem) {
  const Result<json> jwk = public_jwk(key_pem);
  if (!jwk) return jwk.refusal();
  return digest_in_base64url(jwk->dump());
}

Result<json> sign_with_key(json header, std::string_view payload, const std::string& key_pem) {
  header["alg"] = "ES256";
  return signed_message(header, payload,
                        [&](const std::string& input) { return es256_signature(only_key(key_pem).get(), input); });
}

Result<json> sign_with_hmac(json header, std::string_view payload, const std::string& key) {
  header["alg"] = "HS256";
  return signed_message(header, payload, [&](const std::string& input) {
    std::string mac(SHA256_DIGEST_LENGTH, '\0');
    const bool done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), unsigned_bytes(input), input.size(),
                           writable_bytes(mac), nullptr) != nullptr;
    return done ? mac : std::string{};
  });
}

Result<std::string> signing_request(const std::string& key_pem, const std::string& host) {
  const Owned<EVP_PKEY> key = only_key(key_pem);
  const Owned<X509_REQ> request{X509_REQ_new()};
  const Owned<GENERAL_NAMES> names = alternative_names(host);
  STACK_OF(X509_EXTENSION)* extensions = nullptr;
  const bool made = key && request && names && X509_REQ_set_pubkey(request.get(), key.get()) == 1 &&
                    set_common_name(X509_REQ_get_subject_name(request.get()), host) &&
                    X509V3_add1_i2d(&extensions, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1 &&
                    X509_REQ_add_extensions(request.get(), extensions) == 1 &&
                    X509_REQ_sign(request.get(), key.get(), EVP_sha256()) > 0;
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  const int size = made ? i2d_X509_REQ(request.get(), nullptr) : 0;
  if (size <= 0) return openssl::fault("the signing request");
  std::string der(static_cast<std::size_t>(size), '\0');
  unsigned char* into = writable_bytes(der);
  i2d_X509_REQ(request.get(), &into);
  return der;
}

}  // namespace skein::acme
