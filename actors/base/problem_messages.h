// Problem messages: what a node finds in itself, on its way to its session. They follow the rules in messages.h.
#pragma once
#include <memory>

#include "actors/base/caf_compat.h"
#include "events/proto/problems.pb.h"

namespace skein {

struct OwnProblems {
  std::shared_ptr<const ProblemList> all;
};
// The actor that spawn_session() returns serves this, too. Stand-ins of rehearsals and tests need not.
using OwnProblemsTaker = serves<void(OwnProblems)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::OwnProblems)
