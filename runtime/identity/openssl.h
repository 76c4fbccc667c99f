// What this folder and runtime/acme share of OpenSSL: owners, PEM both ways, a refusal. Not for others to include.
//
// Readers take what anybody may have sent: nullptr or an empty list is "makes no sense", never a crash and never a
// question for a pass phrase on the terminal. Threads: any.
#pragma once
#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"

namespace skein::openssl {

struct Free {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(X509* cert) const { X509_free(cert); }
  void operator()(X509_REQ* request) const { X509_REQ_free(request); }
  void operator()(X509_STORE* store) const { X509_STORE_free(store); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
  void operator()(ASN1_OBJECT* object) const { ASN1_OBJECT_free(object); }
  void operator()(ASN1_STRING* text) const { ASN1_STRING_free(text); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(BIO* bio) const { BIO_free_all(bio); }
  void operator()(BIGNUM* number) const { BN_clear_free(number); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

Refusal fault(const char* what);  // Errc::fault, "OpenSSL could not make <what>"

Owned<BIO> reader(std::string_view text);
std::string text_of(BIO* bio);

std::vector<Owned<X509>> read_certificates(std::string_view pem);  // all of them; one that is damaged: none
std::string to_pem(X509* cert);                                    // empty: out of memory
std::string der_of(const X509_NAME* name);
std::string der_of(const EVP_PKEY* key);

// Every key in `pem` that is plain or opens with `pass_phrase`.
std::vector<Owned<EVP_PKEY>> read_keys(std::string_view pem, const std::string& pass_phrase = {});
std::string to_pem(EVP_PKEY* key, const std::string& pass_phrase = {});  // PKCS #8; empty phrase: in the clear

WallTime to_time(const ASN1_TIME* time);
bool set_time(ASN1_TIME* into, WallTime time);
bool set_random_serial(X509* cert);
// `value` as in openssl's x509v3_config(5). Only for constants: what others wrote could hold more extensions.
bool add_extension(X509* cert, X509* issuer, int nid, const char* value);

}  // namespace skein::openssl
