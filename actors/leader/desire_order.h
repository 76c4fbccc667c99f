// How a service actor asks one of its tasks for another desired state.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "actors/base/messages.h"
#include "actors/plan/service/reconcile.h"

namespace skein {

inline constexpr std::int64_t kRefusedWait_ns = 1'000'000'000;

struct DesireOrder {
  plan::DesiredChange change;
  std::string node_id;  // this manager's
};

bool is_passing_refusal(const Outcome& outcome);  // as for a full disk
// Repeated while the log refuses it, because plans do not repeat what was asked for.
Ask<Task> ask_for_desire(const ServiceActor& service, const std::shared_ptr<const DesireOrder>& order);

}  // namespace skein
