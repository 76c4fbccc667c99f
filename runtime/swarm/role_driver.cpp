#include "runtime/swarm/role_driver.h"

#include <spdlog/spdlog.h>

#include <exception>
#include <vector>

namespace skein {
namespace {

spdlog::level::level_enum spdlog_level(plan::RoleLogLine::Level level) {
  if (level == plan::RoleLogLine::Level::info) return spdlog::level::info;
  return level == plan::RoleLogLine::Level::warning ? spdlog::level::warn : spdlog::level::err;
}

}  // namespace

plan::RoleAnswer RoleDriver::ask(plan::RoleRequest request, RequestArguments* arguments) {
  Asked asked{arguments, {}};
  std::future<plan::RoleAnswer> answer = asked.answer.get_future();
  submit(std::move(request), std::move(asked));
  return answer.get();
}

void RoleDriver::post(plan::RoleRequest request) { submit(std::move(request), {}); }

void RoleDriver::submit(plan::RoleRequest request, Asked asked) {
  {
    const MutexLock lock{mutex_};
    request.id = ++last_id_;
    asked_.emplace(request.id, std::move(asked));
  }
  input([&request](plan::RoleMachine& machine) { machine.request(request); });
}

// A caller that gets its answer finds the new status and the lines of the log.
void RoleDriver::input(const std::function<void(plan::RoleMachine&)>& give) {
  plan::RoleOutput output;
  std::vector<std::promise<plan::RoleAnswer>> promises;
  {
    const MutexLock lock{mutex_};
    give(machine_);
    output = machine_.take_output();
    status_.set(machine_.status());
    for (const plan::RoleAnswer& answer : output.answers)
      promises.push_back(std::move(asked_.extract(answer.request).mapped().answer));
  }
  for (const plan::RoleLogLine& line : output.lines) spdlog::log(spdlog_level(line.level), "{}", line.text);
  if (output.wants_retry)
    effects_.post_after(std::chrono::milliseconds{plan::kRoleRetryMs}, [this] { input(&plan::RoleMachine::retry); });
  if (output.effect) effects_.post([this, effect = std::move(*output.effect)] { perform(effect); });
  for (std::size_t i = 0; i < promises.size(); ++i) promises[i].set_value(std::move(output.answers[i]));
}

void RoleDriver::perform(const plan::RoleEffect& effect) {
  RequestArguments* arguments = nullptr;
  if (effect.request != 0) {
    const MutexLock lock{mutex_};
    arguments = asked_.at(effect.request).arguments;
  }
  plan::EffectResult result;
  try {
    result = perform_(effect, arguments);
  } catch (const std::exception& error) {  // of a library; the machine must still get a result
    result.outcome = Refusal{Errc::fault, error.what()};
  }
  input([&result](plan::RoleMachine& machine) { machine.finish(result); });
}

}  // namespace skein
