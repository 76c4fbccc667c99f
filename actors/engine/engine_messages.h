// Messages of the engine actor and of container actors. The rules are those of actors/base/messages.h, except that
// answers to threads are callbacks.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "actors/base/caf_compat.h"
#include "actors/plan/container/engine_claims.h"
#include "actors/ports/container_driver.h"

namespace skein {

// ---- to a container, through the engine ----
struct SubmitToContainer {
  CommandNumber number = 0;
  std::string container_id;
  ContainerCommand command;
  CommandCallbacks callbacks;
};
struct CancelWait {
  CommandNumber number = 0;
};
struct EndTurn {
  std::optional<ContainerPolicy> policy;
};
// Steps and ends take the same way, which keeps their order.
struct ForContainer {
  std::string key;
  std::variant<SubmitToContainer, CancelWait, EndTurn, ContainerEnd, StepResult> input;
};
struct CloseContainers {
  std::shared_ptr<void> token;  // released when every container actor has handled this message
};

// ---- to a container ----
struct HealthChecked {
  std::uint64_t run = 0;
  Result<int> exit_code = 0;
};
struct ContainerTick {
  std::int64_t at_ns = 0;
};

// ---- to the engine ----
struct AddContainer {
  LifecycleFacts facts;
  bool is_new = false;
  ContainerDriver* driver = nullptr;
};
struct ContainerGone {
  std::string key;
};
// A call of plan::EngineClaims. If it takes the ticket, `granted` is called when that ticket is granted.
struct ChangeClaims {
  std::function<plan::EngineClaims::Grants(plan::EngineClaims&, plan::EngineClaims::Ticket)> call;
  std::function<void(const plan::EngineClaims::Grant&)> granted = {};
};

using ContainerActor = serves<void(ForContainer), void(CloseContainers), void(HealthChecked), void(ContainerTick)>;
using EngineActor =
    serves<void(ForContainer), void(CloseContainers), void(AddContainer), void(ContainerGone), void(ChangeClaims)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ForContainer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CloseContainers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HealthChecked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ContainerTick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AddContainer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ContainerGone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ChangeClaims)
