#include "runtime/http/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <system_error>

namespace skein {
namespace {

// Uses the first error in OpenSSL's queue of this thread.
Refusal tls_refusal(const std::string& what) {
  const unsigned long error = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(error))
    return {Errc::invalid, fmt::format("TLS: {}: {}", what, std::generic_category().message(ERR_GET_REASON(error)))};
  const char* reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  return {Errc::invalid, fmt::format("TLS: {}: {}", what, reason != nullptr ? reason : "unknown error")};
}

Result<void> use_certificate(SSL_CTX& context, const TlsFiles& files) {
  if (SSL_CTX_use_certificate_chain_file(&context, files.certificate.c_str()) != 1)
    return tls_refusal("cannot use the certificate " + files.certificate);
  if (SSL_CTX_use_PrivateKey_file(&context, files.key.c_str(), SSL_FILETYPE_PEM) != 1)
    return tls_refusal("cannot use the key " + files.key);
  return {};
}

Result<void> ask_for_certificates(SSL_CTX& context, const std::string& authority, bool optional) {
  if (SSL_CTX_load_verify_file(&context, authority.c_str()) != 1) return tls_refusal("cannot use the CA " + authority);
  SSL_CTX_set_client_CA_list(&context, SSL_load_client_CA_file(authority.c_str()));
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER | (optional ? 0 : SSL_VERIFY_FAIL_IF_NO_PEER_CERT), nullptr);
  return {};
}

Result<TlsContext::Settings> read_settings(const TlsFiles& files) {
  ERR_clear_error();
  TlsContext::Settings context{SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
  CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(context.get(), 0);
  // HTTP messages state their length, and some clients close the connection without a TLS close message.
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  if (auto used = use_certificate(*context, files); !used) return used.refusal();
  if (!files.client_ca.empty())
    if (auto asked = ask_for_certificates(*context, files.client_ca, files.certificate_optional); !asked)
      return asked.refusal();
  return context;
}

}  // namespace

Result<std::shared_ptr<TlsContext>> TlsContext::open(const TlsFiles& files) {
  auto settings = read_settings(files);
  if (!settings) return settings.refusal();
  return std::shared_ptr<TlsContext>{new TlsContext{files, std::move(*settings)}};
}

Result<void> TlsContext::reload() {
  auto settings = read_settings(files_);
  if (!settings) return settings.refusal();
  settings_.set(std::move(*settings));
  return {};
}

TlsContext::Settings TlsContext::get() const { return *settings_.get(); }

}  // namespace skein
