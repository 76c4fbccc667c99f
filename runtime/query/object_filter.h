// ObjectFilter: the filters of the lists of nodes, services and the generic kinds (secrets, configs).
//
// The daemon applies it for the Engine API, and `skein` applies it to the answer of a Query, so both clients show the
// same rows and the same refusals. Source: moby daemon/cluster/filters.go, swarmkit manager/controlapi.
// Pure; any thread.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "events/views/view.h"
#include "runtime/query/filters.h"

namespace skein {

class ObjectFilter {
 public:
  // Refused (invalid): as Filters::parse; a role or a membership that does not exist.
  static Result<ObjectFilter> parse(Aggregate kind, const std::string& json);

  bool matches(const Object& object) const;
  std::vector<Object> select(const View& view) const;  // in id order

 private:
  ObjectFilter(Aggregate kind, Filters filters) : kind_{kind}, filters_{std::move(filters)} {}

  Aggregate kind_;
  Filters filters_;
};

}  // namespace skein
