// Survey and Recover, and the commands of `skein` that use them.
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include "events/domain/access.h"
#include "events/proto/control.grpc.pb.h"
#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using control::RecoverRequest;
using control::SurveyRequest;
using testing::HasSubstr;

class SurveyCalls : public ControlFixture {
 protected:
  SurveyCalls() {
    world_.gateway->on_submit = [](const Command& command) {
      Outcome outcome;
      if (command.has_read_route_status()) outcome.mutable_route_status()->add_entries()->set_hostname("entry1");
      if (command.has_read_problems()) outcome.mutable_problems()->add_problems()->set_what("it is broken");
      return outcome;
    };
  }
};

TEST_F(SurveyCalls, TheLeadersStatusIsShown) {
  EXPECT_THAT(skein({"route", "nodes"}).out, HasSubstr("entry1"));
  const Ran status = skein({"status"});
  EXPECT_EQ(status.code, 1);
  EXPECT_THAT(status.out, HasSubstr("it is broken"));
  EXPECT_EQ(skein({"status", "--at", "5"}).out, "No problems.\n");
}

TEST_F(SurveyCalls, ProgramsMayStillSubmitAQueryAndVerifyWithoutProgress) {
  Command command;
  command.mutable_read_route_status();
  const Result<Outcome> outcome = client()->submit(command);
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->route_status().entries_size(), 1);
  const auto stub = control::Control::NewStub(grpc::CreateChannel("unix:" + path_, grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  control::VerifyReport report;
  EXPECT_TRUE(stub->Verify(&context, {}, &report).ok());
  EXPECT_GT(report.records(), 0U);
}

TEST_F(SurveyCalls, TheClusterGetsOnlyTheDigestOfATokenAndListsNone) {
  const Ran made = skein({"access", "create", "bob", "--read-only", "--scope", "output", "--expires", "never"});
  ASSERT_EQ(made.code, 0) << made.err;
  const AccessToken token = world_.gateway->commands.back().create_access_token().token();
  EXPECT_EQ(token.digest(), access::token_digest(made.out.substr(0, made.out.size() - 1)));
  EXPECT_EQ(token.expires_at_ns(), 0);
  Event created;
  created.set_id("bob");
  created.set_ignorable(true);
  *created.mutable_access_token_created()->mutable_token() = token;
  world_.gateway->append(created);
  EXPECT_EQ(skein({"access", "ls", "--format", "{{.Name}} {{.ExpiresAt}} {{.Scopes}}"}).out,
            "bob never console,output\n");
  const auto listed = client()->survey(SurveyRequest::TOKENS);
  ASSERT_TRUE(listed);
  ASSERT_EQ(listed->tokens_size(), 1);
  EXPECT_EQ(listed->tokens(0).digest(), "");
}

TEST_F(SurveyCalls, ATagHasTheIndexAndTimeOfItsMoment) {
  EXPECT_EQ(skein({"tag", "--at", "5", "before"}).out, "before is index 5\n");
  ASSERT_FALSE(world_.gateway->commands.empty());
  const Result<RecordPtr> record = world_.gateway->record(LogIndex{5});
  ASSERT_TRUE(record);
  EXPECT_EQ(world_.gateway->commands.back().create_tag().tag().at_ns(), (*record)->at_ns());
}

TEST_F(SurveyCalls, BadSurveysAreRefused) {
  const auto refusal = [&](SurveyRequest::Subject subject, const SurveyRequest& request) {
    const auto reply = client()->survey(subject, request);
    return reply ? std::string{} : reply.refusal().text;
  };
  SurveyRequest request;
  request.add_images(std::string(513, 'a'));
  request.set_seconds(86'401);
  EXPECT_THAT(refusal(SurveyRequest::IMAGES, request), HasSubstr("at most 512 characters"));
  EXPECT_THAT(refusal(SurveyRequest::USAGE, request), HasSubstr("for 24 hours"));
  EXPECT_THAT(refusal(static_cast<SurveyRequest::Subject>(99), {}), HasSubstr("does not know"));
}

TEST_F(SurveyCalls, ABackupNeedsAKeyAndAnAbsolutePath) {
  const auto refusal = [&](RecoverRequest::Step step, const std::string& file, const std::string& key) {
    RecoverRequest request;
    request.set_step(step);
    request.set_file(file);
    request.set_key(key);
    const auto reply = client()->recover(request);
    return reply ? std::string{} : reply.refusal().text;
  };
  EXPECT_EQ(refusal(RecoverRequest::BACKUP, "/file", ""), "a backup needs a key");
  EXPECT_EQ(refusal(RecoverRequest::BACKUP, "file", "key"), "file must be an absolute path");
  EXPECT_THAT(refusal(static_cast<RecoverRequest::Step>(99), "/file", "key"), HasSubstr("does not know"));
  EXPECT_EQ(world_.node.last_backup + world_.node.last_restore, "");
  EXPECT_EQ(refusal(RecoverRequest::BACKUP, "/file", "key"), "");
  EXPECT_EQ(world_.node.last_backup, "/file");
}

}  // namespace
}  // namespace skein
