// Where a new instance can be: in the vSwitch that the user has named, or in one of the region's default VPC.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/machine/ecs/ecs_session.h"

namespace skein::cli {

struct EcsPlace {
  std::string vpc, vswitch;  // empty: the classic network, which only private clouds still have
  std::string zone;          // empty: any, or unknown
};

// At least one, the best first. Without a default VPC it is the classic network. invalid: the flags do not fit.
Result<std::vector<EcsPlace>> ecs_places(const EcsSession& session);

// Whether the refusal only means that the endpoint, or the access key, does not allow the question.
bool ecs_cannot_tell(const Refusal& refusal);

}  // namespace skein::cli
