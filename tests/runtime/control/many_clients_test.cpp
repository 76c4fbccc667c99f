// Many clients that come to the control socket at once: each is served, or told why not.
#include <gmock/gmock.h>

#include <memory>
#include <vector>

#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;

class ManyClients : public ControlFixture {
 protected:
  void connect(int count) {
    for (int i = 0; i < count; ++i) clients_.push_back(std::make_unique<RawClient>(path_));
  }
  std::vector<std::unique_ptr<RawClient>> clients_;
};

TEST_F(ManyClients, ThatSpeakLateAreAllServed) {
  connect(300);
  for (const auto& client : clients_)
    EXPECT_TRUE(client->say("GET /skein/v2/log?from=1 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
  for (const auto& client : clients_) EXPECT_THAT(client->hear_all(), HasSubstr("HTTP/1.1 200 OK"));
}

TEST_F(ManyClients, ThatSendNothingAreToldWhyTheyMustGo) {
  connect(513);
  const std::string heard = clients_.front()->hear_all();
  EXPECT_THAT(heard, HasSubstr("HTTP/1.1 503 "));
  EXPECT_THAT(heard, HasSubstr("too many idle connections: at most 512 at once"));
}

}  // namespace
}  // namespace skein
