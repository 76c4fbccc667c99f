// What tests/integration/tools/list_filters_test.py cannot hold still: a node whose role is changing.
#include "runtime/query/object_filter.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

// Source: swarmkit manager/controlapi/node.go, ListNodes.
TEST(ObjectFilter, ANodeThatIsBeingPromotedIsStillAWorker) {
  auto node = std::make_shared<Node>();
  node->set_role(WORKER);
  node->mutable_spec()->set_role(MANAGER);
  const Object object{Aggregate::node, NodePtr{node}};
  EXPECT_TRUE(ObjectFilter::parse(Aggregate::node, R"({"role":["worker"]})")->matches(object));
  EXPECT_FALSE(ObjectFilter::parse(Aggregate::node, R"({"role":["manager"]})")->matches(object));
}

}  // namespace
}  // namespace skein
