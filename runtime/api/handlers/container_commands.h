// Runs a command for a container of either kind, and waits for its outcome without polling.
//
// The actor of a standalone container carries it out. A task's container belongs to its runner, which sees an end like
// any other; so for it, these functions send the signal and watch the directory.
#pragma once
#include <chrono>
#include <future>
#include <memory>
#include <optional>

#include "runtime/api/api_context.h"
#include "runtime/system/wakeup.h"

namespace skein {

// A command that has been submitted. The destructor cancels a wait; other commands run to their end.
class PendingCommand {
 public:
  PendingCommand(const ApiContext& context, const ContainerRecord& container, const ContainerCommand& command);
  PendingCommand(const PendingCommand&) = delete;
  PendingCommand& operator=(const PendingCommand&) = delete;

  Result<ContainerOutcome> wait() const { return outcome_.get(); }
  // nullopt: the client has gone, or the daemon is stopping.
  std::optional<Result<ContainerOutcome>> wait(OutStream& client) const;
  // nullopt: `at_most` has passed.
  std::optional<Result<ContainerOutcome>> wait_for(std::chrono::milliseconds at_most) const;

 private:
  struct Reply;
  void run_for_task(const ApiContext& context, const ContainerRecord& container, const ContainerCommand& command);
  void watch_task(const ApiContext& context, const ContainerRecord& container, const ContainerCommand& command);

  std::shared_ptr<Reply> reply_;
  std::shared_future<Result<ContainerOutcome>> outcome_;
  std::shared_ptr<void> subscription_;
};

// The spec's, else the image's, else SIGTERM.
int stop_signal_of(const ApiContext& context, const ContainerRecord& container);

}  // namespace skein
