#include "runtime/build/unfinished_steps.h"

#include <spdlog/spdlog.h>

namespace skein::build {

void remove_unfinished_steps(const ContainerDirectory& containers, StandaloneContainers& standalone) {
  for (const ContainerRecord& container : containers.list()) {
    if (!run_options(container).contains(kEndsWithBuild)) continue;
    const auto log_failure = [name = container.name](const Result<ContainerOutcome>& removed) {
      if (!removed) spdlog::warn("build: cannot remove a step container={} error={:?}", name, removed.refusal().text);
    };
    (void)standalone.submit(container, {.kind = ContainerCommand::Kind::remove, .force = true, .with_volumes = true},
                            {log_failure});
  }
}

}  // namespace skein::build
