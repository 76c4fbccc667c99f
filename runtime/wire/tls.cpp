#include "runtime/wire/tls.h"

#include <grpc/grpc_security.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/ssl.h>

#include <cstdlib>
#include <utility>

#include "events/base/check.h"

namespace skein {
namespace {

// Before main(), because gRPC reads it once and other threads may read the environment later.
[[maybe_unused]] const int kFloor = ::setenv("GRPC_SSL_CIPHER_SUITES", "ECDHE-RSA-AES256-GCM-SHA384", 1);

// gRPC 1.51 needs a root certificate even where it verifies none. Without one it reads /usr/share/grpc/roots.pem, which
// only systems with Debian's package of gRPC have. The key of this one was not kept.
constexpr const char* kUnusedRoot = R"(-----BEGIN CERTIFICATE-----
MIHIMHwCAQEwBQYDK2VwMBExDzANBgNVBAMMBnVudXNlZDAeFw0yNjEyMjcwNDQz
NTdaFw0yNjEyMjgwNDQzNTdaMBExDzANBgNVBAMMBnVudXNlZDAqMAUGAytlcAMh
ADfkUYns57Y5Puyli3bLN+7MkBLimgZt/v9Q5sNjl4kaMAUGAytlcANBAB2/g/Ua
Asw1Oz0QW54R1Fe9HVM3W4LvTIUWp3r+MIjfX3GPiY49XOUaQ4CZyHHEjDpNYwfY
dm5fmGUncMoFeAE=
-----END CERTIFICATE-----
)";

// No node resumes a session, and for each ticket OpenSSL parses the client's certificate again. gRPC has no setting for
// this, so it is set for each new connection of the process.
void disable_session_tickets() {
  const auto on_new = [](void* connection, void*, CRYPTO_EX_DATA*, int, long, void*) {
    SSL_set_num_tickets(static_cast<SSL*>(connection), 0);
  };
  [[maybe_unused]] static const int kIndex = SSL_get_ex_new_index(0, nullptr, on_new, nullptr, nullptr);
}

class ServerTls final : public grpc::ServerCredentials {
 public:
  ServerTls(CredentialsSource source, Callers callers)
      : source_{std::move(source)},
        core_{grpc_ssl_server_credentials_create_with_options(
            grpc_ssl_server_credentials_create_options_using_config_fetcher(
                callers == Callers::all ? GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY
                                        : GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY,
                &ServerTls::fetch, this))} {}
  ~ServerTls() override { grpc_server_credentials_release(core_); }

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {
    CHECK(false, "callers are identified by certificates");
  }

 private:
  int AddPortToServer(const std::string& addr, grpc_server* server) override {
    return grpc_server_add_http2_port(server, addr.c_str(), core_);
  }

  // gRPC calls this before each handshake, one at a time.
  static grpc_ssl_certificate_config_reload_status fetch(void* self, grpc_ssl_server_certificate_config** config) {
    auto& tls = *static_cast<ServerTls*>(self);
    std::shared_ptr<const Credentials> now = tls.source_();
    if (now == tls.shown_) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    const grpc_ssl_pem_key_cert_pair pair{now->key_pem.c_str(), now->cert_pem.c_str()};
    *config = grpc_ssl_server_certificate_config_create(now->roots_pem.c_str(), &pair, 1);
    tls.shown_ = std::move(now);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const CredentialsSource source_;
  std::shared_ptr<const Credentials> shown_;
  grpc_server_credentials* const core_;
};

}  // namespace

std::shared_ptr<grpc::ServerCredentials> server_tls(CredentialsSource source, Callers callers) {
  disable_session_tickets();
  return std::make_shared<ServerTls>(std::move(source), callers);
}

std::shared_ptr<grpc::ChannelCredentials> client_tls(const Credentials& mine) {
  return grpc::SslCredentials({mine.roots_pem, mine.key_pem, mine.cert_pem});
}

std::shared_ptr<grpc::ChannelCredentials> nameless_tls(const std::string& roots_pem) {
  return grpc::SslCredentials({roots_pem, {}, {}});
}

std::shared_ptr<grpc::ChannelCredentials> trusting_tls() {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::make_shared<grpc::experimental::StaticDataCertificateProvider>(kUnusedRoot));
  options.watch_root_certs();
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(std::make_shared<grpc::experimental::NoOpCertificateVerifier>());
  return grpc::experimental::TlsCredentials(options);
}

}  // namespace skein
