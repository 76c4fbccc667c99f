// Answers of an ACME authority, and certificates with their keys.
#include <string>

#include "events/base/check.h"
#include "events/base/text_file.h"
#include "runtime/acme/acme_answers.h"
#include "runtime/acme/certificate_crypto.h"
#include "tests/fuzz/fuzz.h"

namespace skein::acme {
namespace {

void check_acme_url(const std::string& url) { CHECK(url.empty() || is_https_url(url)); }

void check_acme_error(const std::optional<AcmeError>& error) {
  if (!error) return;
  CHECK(is_utf8(error->detail) && error->detail.size() <= kLineBytesMax, "it can be logged");
  CHECK(error->detail.find_first_of("\r\n\x1b") == std::string::npos);
}

SKEIN_FUZZ(acme_answer,
           R"({"newNonce":"https://a/n","newAccount":"https://a/a","newOrder":"https://a/o","renewalInfo":"https://a/r",
               "meta":{"termsOfService":"data:x","externalAccountRequired":true}})",
           R"({"status":"valid","contact":["mailto:a@b"],"orders":"https://a/l"})", R"({"orders":["https://a/1",2]})",
           R"({"status":"ready","identifiers":[{"type":"dns","value":"a"}],"authorizations":["https://a/z"],
               "finalize":"https://a/f","certificate":"https://a/c","error":{"type":"x","detail":"a\nb"}})",
           R"({"status":"pending","challenges":[{"type":"dns-01","url":"https://a/c","token":"a-_","status":"pending"},
               {"type":"http-01","url":"http://a","token":"t","error":{"type":"urn:ietf:params:acme:error:dns"}}]})",
           R"({"type":"urn:ietf:params:acme:error:compound","subproblems":[{"type":"caa","detail":"\u001b"}]})",
           R"({"suggestedWindow":{"start":"2025-01-02T04:00:00Z","end":"2025-01-03T04:00:00Z"}})",
           "Wed, 21 Oct 2015 07:28:00 GMT", "120", "<https://a/l?page=2>;rel=\"next\"") {
  if (const auto directory = read_directory(input)) check_acme_url(directory->new_order);
  if (const auto account = read_account(input)) check_acme_url(account->orders_url);
  if (const auto order = read_order(input)) {
    check_acme_url(order->answer.finalize_url);
    check_acme_error(order->answer.cause);
  }
  for (const std::string& url : read_order_list(input)) check_acme_url(url);
  if (const auto authorization = read_authorization(input, "thumbprint")) {
    check_acme_url(authorization->http.url);
    check_acme_error(authorization->cause);
    CHECK(authorization->dns.url.empty() || is_base64url(authorization->dns.record));
  }
  if (const auto window = read_window(input))
    CHECK(0 < window->window_begin_ns && window->window_begin_ns < window->window_end_ns);
  check_acme_error(read_error(input, 400));
  CHECK(read_retry_after(std::string{input}, {kSecondNs}) >= 0);
  check_acme_url(read_next_link(input));
}

constexpr WallTime kRoutePemTime{1'800'000'000 * kSecondNs};

// Without a key, most inputs are refused before OpenSSL's slow decoders see them.
SKEIN_FUZZ(
    site_pem, "-----BEGIN CERTIFICATE-----\r\nMIIB\r\n-----END CERTIFICATE-----\r\n",
    "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4\n-----END EC PRIVATE KEY----------BEGIN X----------END X-----",
    "-----BEGIN CERTIFICATE-----MA==-----END CERTIFICATE----------BEGIN PRIVATE KEY----------END PRIVATE KEY-----") {
  const Result<RouteCertificatePem> pem = OpenSslCertificateCrypto{}.read(std::string{input}, "a.test", kRoutePemTime);
  CHECK(pem || (is_utf8(pem.refusal().text) && pem.refusal().text.size() < 1000));
}

}  // namespace
}  // namespace skein::acme
