// AccessGuard: checks each operation against the rules and the caller's role, and logs it as an access (access_log.h).
//
// It knows an operation only by its row (runtime/http/operation.h), whether it came by the Engine API, the console or
// the control socket. Threads: any at once.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/access/access_log.h"
#include "runtime/access/access_rules.h"
#include "runtime/api/access_checks.h"
#include "runtime/http/router.h"
#include "runtime/system/published.h"

namespace skein {

struct ApiContext;
class Volumes;

class AccessGuard {
 public:
  // `volumes`: those of this node; may be null. Both outlive this.
  explicit AccessGuard(AccessLog& log, const Volumes* volumes = nullptr) : log_{log}, volumes_{volumes} {}

  void set_rules(AccessRules rules);

  // Valid as long as this object and `context`, in which the subjects of requests are found.
  Router::Guard for_routes(const ApiContext& context);
  AccessChecks checks();

  // Of a command by the control socket. An accepted one is in the log itself.
  void answered(const Caller& caller, const Command& command, const Outcome& outcome);
  // An authorization plugin has denied the request before it reached the router.
  void denied(const ApiContext& context, const Operation& operation, const Request& request, const Refusal& why);

 private:
  class RequestPermit;
  Response answer(const ApiContext& context, const Operation& operation, Request& request, const Answer& inner);
  Result<void> check_command(const Caller& caller, const Command& command, Gateway& gateway) const;
  // The rules must allow `action`, and the use of such an object, for the labels of each.
  Result<void> check_uses(const Caller& caller, std::string_view action, std::vector<AccessObject> objects) const;
  Result<void> check_new_content(const Caller& caller, const Command& command, Gateway& gateway) const;
  Result<void> check_call(const Caller& caller, const Operation& operation, const AccessObject& object);
  Result<void> check(const Caller& caller, std::string_view action, const std::function<LabelMap()>& labels) const;

  AccessLog& log_;
  const Volumes* const volumes_;
  Published<AccessRules> rules_{AccessRules{}};  // SIGHUP replaces them
};

}  // namespace skein
