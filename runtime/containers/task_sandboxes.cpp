#include "runtime/containers/task_sandboxes.h"

#include "actors/plan/network/task_sandbox.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

std::vector<WantedSandbox> task_sandboxes(const ContainerDirectory& containers) {
  std::vector<WantedSandbox> sandboxes;
  for (const ContainerRecord& container : containers.list()) {
    if (is_standalone(container) || !container.prepared || is_on(*container.task, kHostNetwork)) continue;
    sandboxes.push_back(plan::task_sandbox(*container.task));
    sandboxes.back().serving = container.running;
  }
  return sandboxes;
}

}  // namespace skein
