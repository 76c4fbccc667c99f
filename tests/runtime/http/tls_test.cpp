// The server over TLS, as seen by OpenSSL's client: much at once in both directions, halves that end, and
// unauthenticated clients.
#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cstdio>
#include <filesystem>

#include "runtime/http/listener.h"
#include "runtime/http/router.h"
#include "runtime/http/server.h"
#include "runtime/http/tls_context.h"

namespace skein {
namespace {

using KeyPtr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using CertificatePtr = std::unique_ptr<X509, decltype(&X509_free)>;
using FilePtr = std::unique_ptr<std::FILE, decltype(&std::fclose)>;

// One certificate that signs itself serves as CA, for the server and for the client.
void write_identity(const std::string& folder) {
  const KeyPtr key{EVP_EC_gen("P-256"), EVP_PKEY_free};
  const CertificatePtr certificate{X509_new(), X509_free};
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600);
  X509_set_pubkey(certificate.get(), key.get());
  X509_NAME* name = X509_get_subject_name(certificate.get());
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("ana"), -1, -1, 0);
  X509_set_issuer_name(certificate.get(), name);
  ASSERT_GT(X509_sign(certificate.get(), key.get(), EVP_sha256()), 0);
  const FilePtr cert_file{std::fopen((folder + "/cert.pem").c_str(), "w"), std::fclose};
  const FilePtr key_file{std::fopen((folder + "/key.pem").c_str(), "w"), std::fclose};
  ASSERT_EQ(PEM_write_X509(cert_file.get(), certificate.get()), 1);
  ASSERT_EQ(PEM_write_PrivateKey(key_file.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr), 1);
}

Response echo_and_farewell() {
  Response response;
  response.upgrade = [](Duplex& client) {
    std::array<char, 16384> piece;
    for (;;) {
      const auto count = client.read(piece.data(), piece.size());
      if (!count || *count == 0) break;
      client.write({piece.data(), *count});
    }
    client.write("end");
  };
  return response;
}

class TlsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder_);
    write_identity(folder_);
    router_.add("GET", "/who", [](const Request& r) -> Result<Response> {
      return plain_response(200, r.peer.principal, "text/plain");
    });
    router_.add("POST", "/echo", [](const Request&) -> Result<Response> { return echo_and_farewell(); });
    router_.add("GET", "/large",
                [](const Request&) -> Result<Response> { return plain_response(200, std::string(1 << 26, 'x')); });
    auto tls = TlsContext::open({folder_ + "/cert.pem", folder_ + "/key.pem", folder_ + "/cert.pem"});
    ASSERT_TRUE(tls) << tls.refusal().text;
    tls_ = *tls;
    HttpServer::Options options;
    options.rules.answer = [this](Request& request) { return router_.answer(request); };
    options.rules.read_timeout = options.rules.idle_timeout = timeout_;
    server_ = std::make_unique<HttpServer>(std::move(options));
    const auto listening = listen_loopback("127.0.0.1", 0);
    ASSERT_TRUE(listening) << listening.refusal().text;
    port_ = *port_of(*listening);
    server_->accept_on(*listening, tls_);
  }
  void TearDown() override {
    if (server_) server_->stop();
    std::filesystem::remove_all(folder_);
  }

  // Connected and shaken hands; null: refused.
  using Client = std::unique_ptr<BIO, decltype(&BIO_free_all)>;
  Client connect(bool with_certificate = true) {
    context_.reset(SSL_CTX_new(TLS_client_method()));
    if (with_certificate) {
      SSL_CTX_use_certificate_file(context_.get(), (folder_ + "/cert.pem").c_str(), SSL_FILETYPE_PEM);
      SSL_CTX_use_PrivateKey_file(context_.get(), (folder_ + "/key.pem").c_str(), SSL_FILETYPE_PEM);
    }
    Client client{BIO_new_ssl_connect(context_.get()), BIO_free_all};
    BIO_set_conn_hostname(client.get(), ("127.0.0.1:" + std::to_string(port_)).c_str());
    if (BIO_do_connect(client.get()) != 1 || BIO_do_handshake(client.get()) != 1) client.reset();
    return client;
  }
  static std::string read_all(BIO* client) {
    std::string all;
    std::array<char, 16384> piece;
    for (int count = 0; (count = BIO_read(client, piece.data(), piece.size())) > 0;)
      all.append(piece.data(), static_cast<std::size_t>(count));
    return all;
  }

  struct FreeContext {
    void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  };
  const std::string folder_ = std::filesystem::temp_directory_path() / ("skein-tls-" + std::to_string(::getpid()));
  std::unique_ptr<SSL_CTX, FreeContext> context_;
  Router router_;
  std::shared_ptr<TlsContext> tls_;
  std::unique_ptr<HttpServer> server_;
  std::uint16_t port_ = 0;
  std::chrono::milliseconds timeout_{60000};
};

TEST_F(TlsTest, AClientIsKnownByItsCertificate) {
  const Client client = connect();
  ASSERT_NE(client, nullptr);
  BIO_puts(client.get(), "GET /who HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(read_all(client.get()).ends_with("\r\n\r\nana (TLS certificate)"));
}

TEST_F(TlsTest, BothHalvesOfAnUpgradedConnectionEndByThemselves) {
  const Client client = connect();
  ASSERT_NE(client, nullptr);
  const std::string sent(5'000'000, 'x');
  std::string got;
  SSL* ssl = nullptr;
  BIO_get_ssl(client.get(), &ssl);
  BIO_puts(client.get(), "POST /echo HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
  // A client with one thread must not write more than the buffers on the way hold before it reads.
  constexpr int kPiece = 100'000;
  std::array<char, 16384> piece;
  for (std::size_t at = 0; at < sent.size(); at += kPiece) {
    ASSERT_EQ(BIO_write(client.get(), sent.data() + at, kPiece), kPiece);
    while (got.size() < at + kPiece) {
      const int count = BIO_read(client.get(), piece.data(), piece.size());
      ASSERT_GT(count, 0);
      got.append(piece.data(), static_cast<std::size_t>(count));
    }
  }
  ASSERT_EQ(SSL_shutdown(ssl), 0);  // this half alone
  got += read_all(client.get());
  const std::string body = got.substr(got.find("\r\n\r\n") + 4);
  EXPECT_EQ(body.size(), sent.size() + 3);
  EXPECT_TRUE(body.ends_with("xend"));
}

TEST_F(TlsTest, StrangersAreNotServed) {
  const Client stranger = connect(false);
  if (stranger) {  // TLS 1.3 tells a client after its side of the handshake
    BIO_puts(stranger.get(), "GET /who HTTP/1.0\r\n\r\n");
    EXPECT_EQ(read_all(stranger.get()), "");
  }
  EXPECT_TRUE(connect());
}

TEST_F(TlsTest, ClientsThatStayDoNotKeepTheServer) {
  const Client idle = connect();
  ASSERT_NE(idle, nullptr);
  server_->stop();
  EXPECT_EQ(server_->connections(), 0U);
}

TEST_F(TlsTest, RenewedCertificatesAreUsedForNewConnections) {
  const auto shown = [](const Client& client) {
    SSL* ssl = nullptr;
    BIO_get_ssl(client.get(), &ssl);
    return CertificatePtr{SSL_get1_peer_certificate(ssl), X509_free};
  };
  const Client former = connect();
  ASSERT_NE(former, nullptr);
  write_identity(folder_);
  ASSERT_TRUE(tls_->reload());
  const Client later = connect();
  ASSERT_NE(later, nullptr);
  EXPECT_NE(X509_cmp(shown(former).get(), shown(later).get()), 0);
  BIO_puts(former.get(), "GET /who HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(read_all(former.get()).ends_with("ana (TLS certificate)"));

  std::filesystem::remove(folder_ + "/key.pem");
  EXPECT_FALSE(tls_->reload());
  write_identity(folder_);  // of a client that the former settings do not know
  EXPECT_EQ(X509_cmp(shown(later).get(), shown(connect(false)).get()), 0);
}

class ImpatientTlsTest : public TlsTest {
 protected:
  ImpatientTlsTest() { timeout_ = std::chrono::milliseconds{500}; }
};

TEST_F(ImpatientTlsTest, AClientThatDoesNotReadKeepsNoThread) {
  const Client client = connect();
  ASSERT_NE(client, nullptr);
  BIO_puts(client.get(), "GET /large HTTP/1.1\r\nHost: x\r\n\r\n");
  for (int look = 0; look < 3000 && server_->connections() > 0; ++look) ::usleep(10'000);
  EXPECT_EQ(server_->connections(), 0U);
}

TEST(TlsFiles, ThatCannotBeUsedAreNamed) {
  const auto refused = TlsContext::open({"/no/cert.pem", "/no/key.pem", ""});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.refusal().text, "TLS: cannot use the certificate /no/cert.pem: No such file or directory");
}

}  // namespace
}  // namespace skein
