#include "runtime/identity/openssl.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <ctime>

namespace skein::openssl {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

int give_pass_phrase(char* out, int room, int /*writing*/, void* from) {
  const std::string& phrase = *static_cast<const std::string*>(from);
  if (phrase.empty() || phrase.size() > static_cast<std::size_t>(room)) return -1;
  std::memcpy(out, phrase.data(), phrase.size());
  return static_cast<int>(phrase.size());
}

template <class Print>
std::string der(const Print& print) {
  unsigned char* bytes = nullptr;
  const int size = print(&bytes);
  if (size <= 0) return {};
  const std::string out(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  OPENSSL_free(bytes);
  return out;
}

}  // namespace

Refusal fault(const char* what) {
  ERR_clear_error();
  return {Errc::fault, std::string{"OpenSSL could not create "} + what};
}

Owned<BIO> reader(std::string_view text) {
  return Owned<BIO>{BIO_new_mem_buf(text.data(), static_cast<int>(std::min<std::size_t>(text.size(), INT_MAX)))};
}

std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return {data, static_cast<std::size_t>(size)};
}

std::vector<Owned<X509>> read_certificates(std::string_view pem) {
  std::vector<Owned<X509>> found;
  const Owned<BIO> text = reader(pem);
  ERR_clear_error();
  while (X509* cert = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) found.emplace_back(cert);
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!at_end) found.clear();
  return found;
}

std::string to_pem(X509* cert) {
  const Owned<BIO> out{BIO_new(BIO_s_mem())};
  return out && PEM_write_bio_X509(out.get(), cert) == 1 ? text_of(out.get()) : std::string{};
}

std::string der_of(const X509_NAME* name) {
  return der([&](unsigned char** out) { return i2d_X509_NAME(name, out); });
}

std::string der_of(const EVP_PKEY* key) {
  return der([&](unsigned char** out) { return i2d_PUBKEY(key, out); });
}

std::vector<Owned<EVP_PKEY>> read_keys(std::string_view pem, const std::string& pass_phrase) {
  std::vector<Owned<EVP_PKEY>> found;
  const Owned<BIO> text = reader(pem);
  std::string phrase = pass_phrase;
  while (!BIO_eof(text.get())) {
    const int before = BIO_pending(text.get());
    if (EVP_PKEY* key = PEM_read_bio_PrivateKey(text.get(), nullptr, give_pass_phrase, &phrase))
      found.emplace_back(key);
    else if (BIO_pending(text.get()) == before)
      break;
  }
  ERR_clear_error();
  OPENSSL_cleanse(phrase.data(), phrase.size());
  return found;
}

std::string to_pem(EVP_PKEY* key, const std::string& pass_phrase) {
  const Owned<BIO> out{BIO_new(BIO_s_secmem())};
  std::string phrase = pass_phrase;
  const EVP_CIPHER* const cipher = phrase.empty() ? nullptr : EVP_aes_256_cbc();
  const int written = PEM_write_bio_PKCS8PrivateKey(out.get(), key, cipher, phrase.empty() ? nullptr : phrase.data(),
                                                    static_cast<int>(phrase.size()), nullptr, nullptr);
  OPENSSL_cleanse(phrase.data(), phrase.size());
  return written == 1 ? text_of(out.get()) : std::string{};
}

WallTime to_time(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  // Certificates without an end name the year 9999. The bound, in 2200, leaves room to add to a time.
  return {std::clamp<std::int64_t>(timegm(&parts), 0, 7'258'118'400) * kSecond};
}

bool set_time(ASN1_TIME* into, WallTime time) {
  return ASN1_TIME_set(into, static_cast<std::time_t>(time.ns / kSecond)) != nullptr;
}

bool set_random_serial(X509* cert) {
  const Owned<BIGNUM> serial{BN_new()};
  return serial && BN_rand(serial.get(), 127, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(cert)) != nullptr;
}

bool add_extension(X509* cert, X509* issuer, int nid, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, cert, nullptr, nullptr, 0);
  const Owned<X509_EXTENSION> extension{X509V3_EXT_conf_nid(nullptr, &context, nid, value)};
  return extension && X509_add_ext(cert, extension.get(), -1) == 1;
}

}  // namespace skein::openssl
