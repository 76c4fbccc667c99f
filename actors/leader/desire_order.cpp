#include "actors/leader/desire_order.h"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <chrono>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "events/domain/task.h"

namespace skein {

bool is_passing_refusal(const Outcome& outcome) {
  const auto code = static_cast<Errc>(outcome.code());
  return code == Errc::exhausted || code == Errc::unavailable || code == Errc::outcome_unknown;
}

Ask<Task> ask_for_desire(const ServiceActor& service, const std::shared_ptr<const DesireOrder>& order) {
  const auto decide = [order](const Task& task, const DecideContext&) {
    const plan::DesiredChange& change = order->change;
    return change.why.empty() ? task::desire(task, change.desired) : task::evict(task, {change.why});
  };
  const auto reply = [service, order](const Outcome& outcome) {  // on the thread of the task's actor
    if (!is_passing_refusal(outcome)) return;
    caf::delayed_anon_send(service, std::chrono::nanoseconds{kRefusedWait_ns},
                           AskTask{{}, order->change.task_id, ask_for_desire(service, order)});
  };
  return {decide, own_origin("orchestrator", order->node_id, order->change.cause), reply};
}

}  // namespace skein
