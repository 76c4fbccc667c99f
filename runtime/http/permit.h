// Permit: how a handler tells the guard about objects that only it can find: those in the body, or all of a prune.
//
// The guard has checked the operation itself before the handler runs. This base class allows everything, for routers
// without a guard. Refused (forbidden): the text names the rule. Threads: the request's own, until its handler returns.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "runtime/http/message.h"

namespace skein {

using LabelMap = std::map<std::string, std::string>;

struct AccessObject {
  std::string_view kind;  // "container"
  std::string id, name;
  LabelMap labels;
};

class Permit {
 public:
  virtual ~Permit() = default;

  // The operation concerns this object, too. Its access names the object.
  virtual Result<void> ask_about(const AccessObject& /*object*/) { return {}; }
  // The container of this operation gets this volume or network.
  virtual Result<void> ask_to_use(const AccessObject& /*object*/) { return {}; }
  // The request also does this to its subject.
  virtual Result<void> ask_also(std::string_view /*action*/) { return {}; }
  // Rules must allow the prune and `removal`, such as "volume rm", for this object. A refusal is an access of its own.
  virtual Result<void> ask_to_prune(std::string_view /*removal*/, const AccessObject& /*object*/) { return {}; }
  virtual void note_pruned(const AccessObject& /*object*/) {}
  // Another node has answered the request, and logs the access.
  virtual void note_forwarded() {}
};

inline Permit& permit_of(const Request& request) {
  static Permit unguarded;
  return request.permit ? *request.permit : unguarded;
}

}  // namespace skein
