// What the API's errors mean for the caller, and what the user can do about them.
//
// Decided by the error's Code: the HTTP status differs between errors of one kind. The codes of this project's Refusal
// that callers react to:
//
//   unavailable          throttled, or a fault on the provider's side: the same request may succeed later
//   failed_precondition  the object is in another state yet: look at it again, then repeat
//   not_found            there is no such object
//   already_exists       one of that name does
//   conflict             the ClientToken was used with other parameters, so what it stands for exists
//   exhausted            no stock, quota or money: another instance type or zone may do
//   unauthenticated, forbidden   the access key
//   unimplemented        the endpoint does not have this action, or this version of it
//   invalid              everything else
//
// Pure.
#pragma once
#include <string>

#include "events/base/result.h"

namespace skein::cli {

struct EcsFailure {
  std::string action;     // "CreateInstance"
  std::string code;       // "InvalidInstanceId.NotFound"
  std::string message{};  // the provider's words
  std::string request{};  // its RequestId, for the provider's support
};

// "CreateInstance: <message> (<code>, request <id>). <advice>". The words about wrong signatures quote the request
// with its passwords, so they are replaced.
Refusal refusal_of(const EcsFailure& failure);

}  // namespace skein::cli
