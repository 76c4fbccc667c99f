// How requests to the ECS API are signed, addressed and repeated, and what its errors mean.
#include <gmock/gmock.h>

#include "tools/skein/machine/ecs/ecs_api.h"
#include "tools/skein/machine/ecs/ecs_endpoint.h"
#include "tools/skein/machine/ecs/ecs_error.h"

namespace skein::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

const EcsParameters kEvery{{"Version", "2014-05-26"},
                           {"AccessKeyId", "testid"},
                           {"SignatureMethod", "HMAC-SHA1"},
                           {"SignatureVersion", "1.0"}};

TEST(EcsSignatureTest, IsThatOfTheDocumentation) {
  EcsParameters parameters = kEvery;
  parameters.insert({{"Action", "DescribeRegions"},
                     {"Format", "XML"},
                     {"SignatureNonce", "3ee8c1b8-83d3-44af-a94f-4e0ad82fd6cf"},
                     {"Timestamp", "2016-02-23T12:46:24Z"}});
  EXPECT_EQ(ecs_signature(parameters, "testsecret"), "OLeaidS1JvxuMvnyHOwuJ+uX5qY=");
}

TEST(EcsSignatureTest, CoversSpecialCharacters) {
  EcsParameters parameters = kEvery;
  parameters.insert({{"Action", "CreateInstance"},
                     {"Format", "JSON"},
                     {"InstanceName", "node1"},
                     {"Password", "aB1 *~+/&=%"},
                     {"RegionId", "cn-hangzhou"},
                     {"SignatureNonce", "n-1"},
                     {"Timestamp", "2026-01-02T03:04:05Z"}});
  EXPECT_EQ(ecs_signature(parameters, "testsecret"), "6UM4N+WmNPD6fsxBPyxWPNjheo8=");
  EXPECT_THAT(signed_query(parameters, "testsecret"), HasSubstr("&Password=aB1%20%2A~%2B%2F%26%3D%25&"));
  EXPECT_THAT(signed_query(parameters, "testsecret"), HasSubstr("&Signature=6UM4N%2BWmNPD6fsxBPyxWPNjheo8%3D"));
}

TEST(EcsEndpointTest, OldRegionsShareOneAndOthersHaveTheirOwn) {
  EXPECT_EQ(ecs_endpoint("cn-beijing"), "https://ecs-cn-hangzhou.aliyuncs.com");
  EXPECT_EQ(ecs_endpoint("eu-central-1"), "https://ecs.eu-central-1.aliyuncs.com");
  EXPECT_EQ(vpc_endpoint("cn-beijing"), "https://vpc.aliyuncs.com");
  EXPECT_EQ(vpc_endpoint("eu-central-1"), "https://vpc.eu-central-1.aliyuncs.com");
  EXPECT_TRUE(is_public_cloud(ecs_endpoint("eu-central-1")));
  EXPECT_FALSE(is_public_cloud("https://ecs.example.com"));
  EXPECT_FALSE(is_region_name("evil.example/"));
}

TEST(EcsEndpointTest, PasswordsTravelInTheClearOnLoopbackOnly) {
  EXPECT_TRUE(check_endpoint("http://127.0.0.1:8080"));
  EXPECT_TRUE(check_endpoint("https://ecs.example.com"));
  EXPECT_FALSE(check_endpoint("http://ecs.example.com"));
  EXPECT_FALSE(check_endpoint("http://127.0.0.1.example.com"));
  EXPECT_FALSE(check_endpoint("ecs.example.com"));
}

TEST(EcsErrorTest, SaysWhatToDo) {
  const Refusal refusal = refusal_of({"CreateInstance", "OperationDenied.NoStock", "Out of stock.", "R-1"});
  EXPECT_EQ(refusal.code, Errc::exhausted);
  EXPECT_THAT(refusal.text, HasSubstr("CreateInstance: Out of stock (OperationDenied.NoStock, request R-1). Try"));
}

TEST(EcsErrorTest, KeepsPasswordsThatTheProviderQuotes) {
  const Refusal refusal = refusal_of({"CreateInstance", "SignatureDoesNotMatch", "string to sign is Password=hunter2"});
  EXPECT_EQ(refusal.code, Errc::unauthenticated);
  EXPECT_THAT(refusal.text, Not(HasSubstr("hunter2")));
}

TEST(EcsErrorTest, GoesByTheBeginningOfTheCode) {
  const auto kind = [](const char* code) { return refusal_of({"X", code}).code; };
  EXPECT_EQ(kind("Throttling.User"), Errc::unavailable);
  EXPECT_EQ(kind("IncorrectInstanceStatus.Initializing"), Errc::failed_precondition);
  EXPECT_EQ(kind("InvalidInstanceId.NotFound"), Errc::not_found);
  EXPECT_EQ(kind("InvalidAccessKeyId.NotFound"), Errc::unauthenticated);
  EXPECT_EQ(kind("InvalidParameter"), Errc::invalid);
}

// Answers from a list, the last one for ever; time passes in pauses alone.
class EcsApiTest : public testing::Test {
 protected:
  EcsApi api() {
    return {{"https://ecs.example.com", "2014-05-26", "cn-hangzhou"},
            {"testid", "testsecret"},
            {.get = [this](const std::string& url) { return answer(url); },
             .now = [this] { return now_; },
             .pause = [this](std::chrono::milliseconds time) { now_.ns += std::chrono::nanoseconds{time}.count(); },
             .wait_note = [this](const std::string& reason) { notes_.push_back(reason); },
             .interrupted = [] { return false; }}};
  }
  Result<EcsReply> answer(const std::string& url) {
    urls_.push_back(url);
    const std::size_t number = std::min(urls_.size(), answers_.size()) - 1;
    return answers_[number];
  }
  std::vector<Result<EcsReply>> answers_;
  std::vector<std::string> urls_, notes_;
  WallTime now_{1'767'322'245 * kSecondNs};
};

TEST_F(EcsApiTest, RepeatsWhatWasThrottledOrLostWithANewNonce) {
  answers_ = {EcsReply{400, R"({"Code": "Throttling.User", "Message": "slow down"})"}, EcsReply{503, "<html>"},
              Refusal{Errc::unavailable, "connection reset"}, EcsReply{200, R"({"InstanceId": "i-1"})"}};
  const auto made = api().call("CreateInstance", {{"ClientToken", "t"}});
  ASSERT_TRUE(made) << made.refusal().text;
  EXPECT_EQ(made->at("InstanceId"), "i-1");
  EXPECT_EQ(std::set<std::string>(urls_.begin(), urls_.end()).size(), 4U);
  EXPECT_THAT(notes_, ElementsAre(HasSubstr("slow down"), HasSubstr("503"), HasSubstr("connection reset")));
}

TEST_F(EcsApiTest, EndsWithTheLastReason) {
  answers_ = {EcsReply{400, R"({"Code": "Throttling", "Message": "slow down"})"}};
  const std::int64_t began = now_.ns;
  const auto refused = api().call("DescribeVpcs", {});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.refusal().text, HasSubstr("slow down"));
  EXPECT_LE(now_.ns - began, 120 * kSecondNs);
}

TEST_F(EcsApiTest, AnEndpointThatNeverAnsweredGetsLessTime) {
  answers_ = {Refusal{Errc::unavailable, "no route to host"}};
  const std::int64_t began = now_.ns;
  EXPECT_FALSE(api().call("DescribeVpcs", {}));
  EXPECT_LE(now_.ns - began, 20 * kSecondNs);
}

}  // namespace
}  // namespace skein::cli
