// Callers of one pull do not delay each other.
#include "runtime/images/registry/shared_pulls.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "runtime/system/queue.h"

namespace skein::images {
namespace {

TEST(SharedPullsTest, ThePullEndsWhileItsFirstCallerIsBlocked) {
  SharedPulls pulls;
  Queue<bool> joined{1};
  int runs = 0;
  const SharedPulls::Work work = [&](const Progress& progress, const std::stop_token&) {
    progress(nlohmann::json("line"));
    joined.pop();
    return Result<std::string>{"run " + std::to_string(++runs)};
  };
  const Progress second = [&](const nlohmann::json&) { joined.close(); };
  const Progress first = [&](const nlohmann::json&) { EXPECT_EQ(*pulls.run("key", second, {}, work), "run 1"); };
  EXPECT_EQ(*pulls.run("key", first, {}, work), "run 1");
}

}  // namespace
}  // namespace skein::images
