// AccessChecks: how the guard (runtime/access) sees what does not pass a router. Empty functions: all is allowed.
//
// Refused (forbidden): the text says which rule. Threads: any at once.
#pragma once
#include <functional>

#include "actors/ports/gateway.h"
#include "runtime/http/operation.h"
#include "runtime/http/permit.h"

namespace skein {

struct AccessChecks {
  // A command for the cluster; its objects and their labels are read from `gateway`.
  std::function<Result<void>(const Caller&, const Command&, Gateway&)> command = {};
  // Before another call of the control socket, and after one whose effect is `act`.
  std::function<Result<void>(const Caller&, const Operation&, const AccessObject&)> call = {};
  std::function<void(const Caller&, const Operation&, const AccessObject&, const Result<void>& outcome)> call_ended =
      {};
};

}  // namespace skein
