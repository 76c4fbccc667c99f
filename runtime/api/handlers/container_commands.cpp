#include "runtime/api/handlers/container_commands.h"

#include <atomic>
#include <csignal>
#include <utility>

#include "runtime/containers/oci/process_plan.h"

namespace skein {
namespace {

using CommandKind = ContainerCommand::Kind;

void notify_command(const ApiContext& context, const ContainerRecord& container, const CommandEvent& event) {
  switch (event.kind) {
    case CommandEvent::Kind::kill:
      return context.notify(container, "kill", {{"signal", std::to_string(event.signal)}});
    case CommandEvent::Kind::stop:
      return context.notify(container, "stop");
    case CommandEvent::Kind::restart:
      return context.notify(container, "restart");
    case CommandEvent::Kind::pause:
      return context.notify(container, "pause");
    case CommandEvent::Kind::unpause:
      return context.notify(container, "unpause");
  }
}

// Whether a task's container has reached the state that the command waits for. `now` is null if it was removed.
bool has_reached(CommandKind kind, const ContainerRecord& before, const ContainerRecord* now) {
  if (now == nullptr) return true;
  if (kind == CommandKind::wait_removed) return false;
  if (kind == CommandKind::wait_exit) return now->finished.ns != 0 && now->finished != before.finished;
  if (kind == CommandKind::wait_no_processes) return !now->prepared;
  return !now->running;
}

}  // namespace

// Only the first answer counts.
struct PendingCommand::Reply {
  void set(Result<ContainerOutcome> outcome) {
    if (claim()) deliver(std::move(outcome));
  }
  bool claim() { return !is_claimed.exchange(true); }
  void deliver(Result<ContainerOutcome> outcome) {  // after claim()
    is_set = true;
    promise.set_value(std::move(outcome));
    wakeup.signal();
  }
  std::atomic<bool> is_claimed{false};
  std::atomic<bool> is_set{false};
  std::promise<Result<ContainerOutcome>> promise;
  Wakeup wakeup;
};

int stop_signal_of(const ApiContext& context, const ContainerRecord& container) {
  const std::string& own = container.task->spec().container().stop_signal();
  const auto image = context.images.find(container.image_id);
  return signal_number(own.empty() && image ? image->config.stop_signal : own);
}

PendingCommand::PendingCommand(const ApiContext& context, const ContainerRecord& container,
                               const ContainerCommand& command)
    : reply_{std::make_shared<Reply>()}, outcome_{reply_->promise.get_future()} {
  if (!is_standalone(container)) {
    run_for_task(context, container, command);
    return;
  }
  CommandCallbacks callbacks{[reply = reply_](Result<ContainerOutcome> outcome) { reply->set(std::move(outcome)); }};
  if (!command.is_wait())
    callbacks.event = [&context, container, own = stop_signal_of(context, container)](CommandEvent event) {
      if (event.signal == 0) event.signal = own;
      notify_command(context, container, event);
    };
  subscription_ = context.standalone.submit(container, command, std::move(callbacks));
}

// The listener of `docker events` has subscribed earlier, so "die" comes before "stop".
void PendingCommand::watch_task(const ApiContext& context, const ContainerRecord& container,
                                const ContainerCommand& command) {
  const auto look = [&context, container, kind = command.kind, reply = reply_](const ContainerRecord* last,
                                                                               const ContainerRecord* now) {
    if (!has_reached(kind, container, now) || !reply->claim()) return;
    if (kind == CommandKind::stop || kind == CommandKind::restart)
      notify_command(context, container, {CommandEvent::Kind::stop});
    reply->deliver(ContainerOutcome{.exit_code = (now != nullptr ? now : last)->exit_code});
  };
  subscription_ = context.containers.subscribe([look, id = container.id](const auto* before, const auto* after) {
    if ((after != nullptr ? after : before)->id == id) look(before, after);
  });
  const Result<ContainerRecord> now = context.containers.find(container.id);
  look(&container, now ? &*now : nullptr);
}

void PendingCommand::run_for_task(const ApiContext& context, const ContainerRecord& container,
                                  const ContainerCommand& command) {
  const CommandKind kind = command.kind;
  const auto answer = [&](const Result<void>& done) {
    reply_->set(done ? Result{ContainerOutcome{}} : done.refusal());
  };
  if (command.is_wait()) return watch_task(context, container, command);
  if (kind == CommandKind::pause || kind == CommandKind::unpause) {
    const bool pauses = kind == CommandKind::pause;
    const Result<void> done = context.live.pause(container.id, pauses);
    if (done) notify_command(context, container, {pauses ? CommandEvent::Kind::pause : CommandEvent::Kind::unpause});
    return answer(done);
  }
  if (kind == CommandKind::kill) {
    const Result<void> sent = context.live.signal(container.id, command.signal);
    if (sent) notify_command(context, container, {CommandEvent::Kind::kill, command.signal});
    return sent && command.signal == SIGKILL ? watch_task(context, container, command) : answer(sent);
  }
  if (!container.running) return reply_->set(ContainerOutcome{.is_unchanged = true});
  if (kind == CommandKind::remove) {  // its files are removed with its task
    notify_command(context, container, {CommandEvent::Kind::kill, SIGKILL});
    (void)context.live.signal(container.id, SIGKILL);  // refused: it has just ended
    return answer({});
  }
  const int signal = command.signal == 0 ? stop_signal_of(context, container) : command.signal;
  notify_command(context, container, {CommandEvent::Kind::kill, signal});
  watch_task(context, container, command);
  (void)context.live.stop(container.id, {command.signal, command.grace_ms});  // likewise
}

std::optional<Result<ContainerOutcome>> PendingCommand::wait(OutStream& client) const {
  const int fd = reply_->wakeup.fd();
  const std::chrono::milliseconds at_most{fd < 0 ? 100 : -1};  // without a descriptor, nothing ends the wait
  while (!reply_->is_set) {
    if (client.gone()) return std::nullopt;
    client.wait(fd, at_most);
  }
  return outcome_.get();
}

std::optional<Result<ContainerOutcome>> PendingCommand::wait_for(std::chrono::milliseconds at_most) const {
  if (outcome_.wait_for(at_most) != std::future_status::ready) return std::nullopt;
  return outcome_.get();
}

}  // namespace skein
