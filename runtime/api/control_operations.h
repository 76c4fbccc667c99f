// The operations of the control socket (runtime/http/operation.h): its gRPC calls, and the commands of Submit and
// SubmitMany. The rows of commands also apply to those that the Engine API submits. Pure; any thread.
#pragma once
#include <span>
#include <string_view>

#include "events/proto/commands.pb.h"
#include "runtime/http/operation.h"

namespace skein {

std::span<const Operation> control_operations();
const Operation& control_operation(std::string_view call);  // CHECKs that it is declared

std::string_view action_of(const Command& command);  // empty: clients cannot submit it

}  // namespace skein
