// Waits for an answer of the volumes actor. Threads: any but an actor's and the event loop.
#pragma once
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "actors/ports/volume_store.h"
#include "runtime/system/gate.h"

namespace skein {

// `ask` gets the callback for the answer. unavailable: the actor has ended, or `gate` was closed.
template <class Value, class Ask>
Result<Value> ask_authority(const Gate& gate, const Ask& ask) {
  auto promise = std::make_shared<std::promise<Result<Value>>>();
  std::future<Result<Value>> answer = promise->get_future();
  ask([promise = std::move(promise)](Result<Value> result) { promise->set_value(std::move(result)); });
  const Refusal ended{Errc::unavailable, "this node's part in the swarm is stopping"};
  while (answer.wait_for(std::chrono::milliseconds{100}) == std::future_status::timeout)
    if (gate.is_closed()) return ended;
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return ended;
  }
}

}  // namespace skein
