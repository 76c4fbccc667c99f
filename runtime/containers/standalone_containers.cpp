#include "runtime/containers/standalone_containers.h"

#include <future>

namespace skein {

Result<ContainerOutcome> StandaloneContainers::run(const ContainerRecord& container, const ContainerCommand& command) {
  const auto promise = std::make_shared<std::promise<Result<ContainerOutcome>>>();
  std::future<Result<ContainerOutcome>> outcome = promise->get_future();
  const auto pending =
      submit(container, command, {[promise](Result<ContainerOutcome> done) { promise->set_value(std::move(done)); }});
  return outcome.get();
}

}  // namespace skein
