#include "runtime/query/leader_status.h"

#include <memory>
#include <optional>
#include <utility>

#include "actors/ports/refused_outcome.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

template <class Query, class Status>
Result<Status> query_leader(Gateway& gateway, std::chrono::seconds wait, Query* (Command::*query)(),
                            const Status& (Outcome::*status)() const) {
  if (gateway.leader_id().empty()) return Refusal{Errc::unavailable, kNoLeader};
  Command command;
  (command.*query)();
  const auto answers = std::make_shared<Queue<Outcome>>(1);
  gateway.submit_then(std::move(command), Caller{"skein", ""},
                      [answers](const Outcome& outcome) { answers->try_push(outcome); });
  const std::optional<Outcome> outcome = answers->pop(std::chrono::steady_clock::now() + wait);
  if (!outcome) return Refusal{Errc::unavailable, "the leader does not answer"};
  if (outcome->code() != 0) return refusal_in(*outcome);
  return (*outcome.*status)();
}

}  // namespace

Result<ProblemList> query_problems(Gateway& gateway, std::chrono::seconds wait) {
  return query_leader(gateway, wait, &Command::mutable_read_problems, &Outcome::problems);
}

Result<VolumeStatusList> query_volume_status(Gateway& gateway, std::chrono::seconds wait) {
  return query_leader(gateway, wait, &Command::mutable_read_volume_status, &Outcome::volume_status);
}

Result<RouteStatus> query_route_status(Gateway& gateway, std::chrono::seconds wait) {
  return query_leader(gateway, wait, &Command::mutable_read_route_status, &Outcome::route_status);
}

Result<PathStatus> query_path_status(Gateway& gateway, std::chrono::seconds wait) {
  return query_leader(gateway, wait, &Command::mutable_read_path_status, &Outcome::path_status);
}

}  // namespace skein
