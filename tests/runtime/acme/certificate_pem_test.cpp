// The files are made by the program openssl, as users make them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <regex>

#include "events/base/text_file.h"
#include "runtime/acme/certificate_crypto.h"
#include "runtime/system/system_ports.h"
#include "tests/support/scratch_directory.h"

namespace skein::acme {
namespace {

class CertificatePemTest : public testing::Test {
 protected:
  bool openssl(const std::string& words) const {
    return std::system(("cd " + folder_.path() + " && openssl " + words + " >/dev/null 2>&1").c_str()) == 0;
  }
  std::string file(const std::string& name) const { return *read_bytes(folder_.path(name)); }
  // NAME.crt and NAME.key
  void make(const std::string& name, const std::string& more, const std::string& key = "ec -pkeyopt group:P-256") {
    ASSERT_TRUE(openssl("req -x509 -nodes -newkey " + key + " -subj /CN=" + name + " -keyout " + name + ".key -out " +
                        name + ".crt " + more));
  }
  std::string both(const std::string& name) const { return file(name + ".crt") + file(name + ".key"); }
  std::string refusal(const std::string& text, const std::string& host = "a.test", std::int64_t days = 0) const {
    const Result<RouteCertificatePem> pem =
        crypto_.read(text, host, {SystemClock{}.now().ns + days * 86'400 * kSecondNs});
    return pem ? "accepted" : pem.refusal().text;
  }

  ScratchDirectory folder_;
  OpenSslCertificateCrypto crypto_;
};

constexpr const char* kForSite = " -addext 'subjectAltName=DNS:a.test,DNS:*.b.test'";

TEST_F(CertificatePemTest, ReadsAnyOrderAndAnyWayOfSaving) {
  make("root", "");
  make("middle", "-CA root.crt -CAkey root.key");
  make("site", std::string{"-CA middle.crt -CAkey middle.key"} + kForSite);
  make("stranger", "");
  ASSERT_TRUE(openssl("ec -in site.key -out old.key") && openssl("ecparam -name prime256v1 -out parameters"));
  const std::string expected = file("site.crt") + file("middle.crt") + file("site.key");
  std::vector<std::string> texts{
      file("parameters") + file("old.key") + file("stranger.crt") + file("site.crt") + file("middle.crt"),
      "\xef\xbb\xbf" + std::regex_replace(expected, std::regex{"\n"}, "\r\n"),
      "Bag Attributes\n  name: \xfc\n" + std::regex_replace(expected, std::regex{"\n"}, " \n    "),
      std::regex_replace(expected, std::regex{"\n"}, ""), "\xff\xfe"};
  for (const char c : expected) texts.back() += std::string{c, '\0'};
  std::vector<std::string> parts{file("root.crt"), file("middle.crt"), file("site.crt"), file("site.key")};
  std::ranges::sort(parts);
  do texts.push_back(parts[0] + parts[1] + parts[2] + parts[3]);
  while (std::next_permutation(parts.begin(), parts.end()));
  for (const std::string& text : texts) {
    const Result<RouteCertificatePem> pem = crypto_.read(text, "a.test", SystemClock{}.now());
    ASSERT_TRUE(pem) << pem.refusal().text << "\n" << text;
    EXPECT_EQ(pem->pem, expected);
    EXPECT_EQ(pem->facts.issuer(), "middle");
  }
}

TEST_F(CertificatePemTest, NamesWhatIsWrong) {
  using testing::HasSubstr;
  make("site", kForSite);
  make("other", "");
  make("weak", kForSite, "rsa:1024");
  make("rsa", std::string{"-days 2900000"} + kForSite, "rsa:2048");
  make("client", std::string{"-addext extendedKeyUsage=clientAuth"} + kForSite);
  ASSERT_TRUE(openssl("pkey -in site.key -aes256 -passout pass:word -out locked.key"));
  ASSERT_TRUE(openssl("x509 -in site.crt -outform DER -out site.der"));
  for (const char* host : {"a.test", "x.b.test", "*.b.test"}) EXPECT_EQ(refusal(both("site"), host), "accepted");
  for (const char* host : {"b.test", "x.y.b.test", "*.a.test"})
    EXPECT_THAT(refusal(both("site"), host), HasSubstr("is for a.test and others, not for"));
  EXPECT_EQ(refusal(both("rsa")), "accepted");
  EXPECT_THAT(refusal(both("other"), "other"), HasSubstr("no subject alternative name"));
  EXPECT_THAT(refusal(both("site"), "a.test", 31), HasSubstr("expired at"));
  EXPECT_THAT(refusal(both("site"), "a.test", -1), HasSubstr("not valid before"));
  EXPECT_THAT(refusal(both("weak")), HasSubstr("too weak"));
  EXPECT_THAT(refusal(both("client")), HasSubstr("serverAuth"));
  EXPECT_THAT(refusal(file("site.crt")), HasSubstr("no private key"));
  EXPECT_THAT(refusal(file("site.key")), HasSubstr("no certificate"));
  EXPECT_THAT(refusal(file("site.der")), HasSubstr("not in PEM"));
  EXPECT_THAT(refusal(file("site.crt") + file("other.key")), HasSubstr("belongs to none"));
  EXPECT_THAT(refusal(file("site.crt") + file("locked.key")), HasSubstr("pass phrase"));
  EXPECT_THAT(refusal(both("site").substr(0, 200)), HasSubstr("no last line"));
  EXPECT_THAT(refusal(both("site").erase(40, 64)), HasSubstr("damaged"));
  EXPECT_THAT(refusal(both("site") + std::string(kRoutePemBytesMax, '\n')), HasSubstr("64 KiB"));
}

TEST_F(CertificatePemTest, OpenSslAcceptsWhatTheClusterSigns) {
  const WallTime now = SystemClock{}.now();
  const Result<RouteRootCa> root = crypto_.make_root("cluster", now);
  std::ofstream{folder_.path("root.crt")} << root->cert_pem;
  const std::string long_name = std::string(60, 'a') + ".example.com";
  for (const auto& [host, check] : {std::pair<std::string, std::string>{"a.test", "-verify_hostname a.test"},
                                    {"*.b.test", "-verify_hostname x.b.test"},
                                    {"10.1.2.3", "-verify_ip 10.1.2.3"},
                                    {long_name, "-verify_hostname " + long_name}}) {
    const Result<RouteCertificatePem> signed_pem = crypto_.sign(*root, host, now);
    ASSERT_TRUE(signed_pem);
    std::ofstream{folder_.path("site.pem")} << signed_pem->pem;
    EXPECT_TRUE(openssl("verify -x509_strict -purpose sslserver -CAfile root.crt " + check + " site.pem")) << host;
    EXPECT_EQ(refusal(signed_pem->pem, host), "accepted");
  }
}

}  // namespace
}  // namespace skein::acme
