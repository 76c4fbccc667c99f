// PageRequest: what a data handler of the console works with: who asks, the moment, and the cluster as that reader may
// see it. Threads: the connection's own. Errors: invalid (a moment that is none), and those of Gateway::read_at().
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "events/store/hidden_values.h"
#include "runtime/api/api_context.h"
#include "runtime/api/json/json_out.h"
#include "runtime/query/joins.h"

namespace skein {

using ValueKey = std::optional<std::string>;  // for hide_values() and hiding(); nullopt: the values may be shown

// A state of the View as it may be shown. It may be null.
template <class State>
std::shared_ptr<const State> shown_with(const ValueKey& key, std::shared_ptr<const State> state) {
  if (!key || !state || !has_values(*state)) return state;
  const auto copy = std::make_shared<State>(*state);
  hide_values(*copy, *key);
  return copy;
}

struct PageRequest {
  const Request& request;
  const ApiContext& api;
  Gateway& gateway;          // for a reader, its records have digests in place of values
  Gateway& unfiltered;       // whoever uses it hides the values, with value_key()
  std::optional<Moment> at;  // nullopt: now

  const Query& query() const { return request.target.query; }
  ValueKey value_key() const;  // not within read()
  WallTime now() const;
  Result<void> read(const std::function<void(const View&)>& reader) const;  // as of `at`
};

// The index of a record, or a time; nullopt if the query lacks `key`.
Result<std::optional<Moment>> moment_in_query(const Query& query, const char* key);

// An object copies all its values, with everything in them, whenever it has to grow.
Json object_with_room(std::size_t members);
Json shown_task_json(const JoinedTask& named, const ValueKey& key);
std::string stack_in_labels(const Labels& labels);  // empty: none

}  // namespace skein
