// PageRequest: what a route of the console's data works with: who asks, the moment, and the cluster as that reader may
// see it. Threads: the connection's own. Errors: invalid (a moment that is none), and those of Gateway::read_at().
#pragma once
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/api/api_context.h"
#include "runtime/api/json/json_out.h"
#include "runtime/query/joins.h"

namespace skein {

struct PageRequest {
  const Request& request;
  const ApiContext& api;
  Gateway& gateway;          // for a reader, its records have digests in place of values
  Gateway& unfiltered;       // whoever uses it hides the values, with value_key()
  std::optional<Moment> at;  // nullopt: now

  const Query& query() const { return request.target.query; }
  // For hide_values() and hiding(); nullopt: this reader may see the values.
  std::optional<std::string> value_key() const;
  WallTime now() const;
  Result<void> read(const std::function<void(const View&)>& reader) const;  // as of `at`
  // For a command that only reads what the leader knows. Refused at once if there is no leader.
  Result<Outcome> ask_leader(Command command) const;
};

// The index of a record, or a time; nullopt if the query lacks `key`.
Result<std::optional<Moment>> moment_in_query(const Query& query, const char* key);

// An object copies all its values, with everything in them, whenever it has to grow.
Json object_with_room(std::size_t members);
Json shown_task_json(const JoinedTask& named);
std::string stack_in_labels(const Labels& labels);  // empty: none

}  // namespace skein
