#include <gmock/gmock.h>

#include <string>

#include "events/base/files.h"
#include "events/proto/wire.pb.h"

namespace skein {
namespace {

TEST(TrustBoundaries, NameAllThatAWorkerCanSendAndGet) {
  const std::string page = read_text("docs/dev/trust-boundaries.md");
  for (const auto* message :
       {wire::FromAgent::descriptor(), wire::ToAgent::descriptor(), wire::SwarmNews::descriptor()})
    for (int at = 0; at < message->field_count(); ++at)
      EXPECT_TRUE(page.contains("`" + message->field(at)->name() + "`")) << message->field(at)->full_name();
}

}  // namespace
}  // namespace skein
