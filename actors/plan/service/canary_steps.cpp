#include "actors/plan/service/canary_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "actors/plan/service/canary_verdict.h"
#include "events/base/duration.h"
#include "events/domain/canary.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kRouteTimeoutDefault_ns = 60'000'000'000;  // the proxy's
constexpr std::int64_t kTrafficReport_ns = 1'000'000'000;

// By then, a request that was open at the end of a step has been answered or counted as failed.
std::int64_t longest_answer_ns(const ServiceSpec& spec) {
  std::int64_t longest_ns = 0;
  for (const RouteSpec& route : route::routes_of(spec))
    longest_ns = std::max(longest_ns, route.timeout_ns() != 0 ? route.timeout_ns() : kRouteTimeoutDefault_ns);
  return longest_ns + 2 * kTrafficReport_ns;
}

class CanaryStepper {
 public:
  CanaryStepper(const Service& service, const canary::Policy& policy, const CanaryWatch& watch)
      : spec_{service.spec()},
        canary_{service.canary()},
        policy_{policy},
        watch_{watch},
        step_{step_of(canary_, policy)},
        has_routes_{route::has_routes(service.spec())},
        old_tasks_serve_routes_{route::needs_ingress(service.previous_spec())},
        is_counted_{has_routes_ && canary_.percent() > 0},
        verdict_{is_counted_ ? judge_requests(watch.figures(), policy.max_errors) : CanaryVerdict::good} {}

  CanaryProgress run(CanaryTasks tasks, std::int64_t now_ns) const {
    const DecisionCause by_record{Cause::CANARY, {}, canary_.index()};
    const DecisionCause observed{Cause::CANARY_OBSERVED};
    if (verdict_ == CanaryVerdict::worse)
      return {concluded(with_figures(), Canary::FAILED, figures_of_failure()), observed};
    if (canary_.order() != Canary::NONE) return {obey(), by_record};
    if (canary_.phase() == Canary::STARTING)
      return tasks.all_run ? CanaryProgress{begin(), by_record} : CanaryProgress{};
    if (shows_another_step()) return {begin(), by_record};
    if (step_.time_ns == 0) return {};
    // The proxy of a silent entry node may be serving the requests that are missing.
    const bool has_too_few = verdict_ == CanaryVerdict::too_few;
    const std::int64_t begin_ns = std::max(watch_.since_ns(), tasks.running_since_ns);
    const std::int64_t end_ns = begin_ns + step_.time_ns + (has_too_few ? watch_.missed_ns() : 0);
    if (now_ns < end_ns) return {{}, {}, end_ns};
    if (!tasks.all_run) return {};
    if (is_still_closed(now_ns))
      return {concluded(with_figures(), Canary::FAILED, "the new tasks refuse connections on the port of the route"),
              observed};
    if (const std::string why = why_unfit(); !why.empty())
      return {concluded(with_figures(), Canary::FAILED, why), observed};
    if (depends_on_open_requests() && now_ns < end_ns + longest_answer_ns(spec_)) {
      if (canary_.phase() == Canary::OBSERVING && !canary_.has_figures()) return {prolong(), observed};
      return {{}, {}, now_ns + kTrafficReport_ns};
    }
    const bool waits = verdict_ == CanaryVerdict::doubtful ||
                       (has_too_few && (policy_.waits_for_traffic || !watch_.silent_node().empty()));
    if (!waits) return {pass(findings(), false), observed};
    return canary_.phase() == Canary::WAITING ? CanaryProgress{} : CanaryProgress{wait(), observed};
  }

 private:
  // The label has changed its time or the number of steps. The figures and the start of the step stay.
  bool shows_another_step() const {
    return canary_.phase() == Canary::OBSERVING && !canary_.has_figures() && canary_.message() != begin().message();
  }
  // At 0%, only the probes of the entry nodes can fail.
  bool is_still_closed(std::int64_t now_ns) const {
    return has_routes_ && !is_counted_ && watch_.failed_at_ns() != 0 &&
           now_ns - watch_.failed_at_ns() <= 3 * kTrafficReport_ns;
  }
  std::string why_unfit() const {
    if (!is_counted_) return {};
    const std::string broken = why_broken(watch_.figures(), watch_.against_usual(), policy_.max_errors);
    return broken.empty() ? why_slow(watch_.figures(), watch_.times(), policy_.max_slowdown) : broken;
  }
  bool depends_on_open_requests() const {
    if (!is_counted_ || open_requests() == 0) return false;
    const CanaryVerdict verdict = judge_requests(watch_.with_unanswered_failed(), policy_.max_errors);
    return verdict == CanaryVerdict::worse || verdict == CanaryVerdict::doubtful || watch_.figures().requests() == 0;
  }
  std::string figures() const { return figures_words(watch_.figures()); }
  std::uint64_t open_requests() const { return watch_.with_unanswered_failed().failed() - watch_.figures().failed(); }
  // A request that is open is no sign of a fault, unless the verdict has waited for it.
  std::string figures_of_failure() const {
    if (!canary_.has_figures() || open_requests() == 0) return figures();
    return fmt::format("{}; {} more had no answer yet", figures(), open_requests());
  }
  std::string step_name() const {
    return fmt::format("step {} of {}", std::min<std::size_t>(canary_.step() + 1, policy_.steps.size()),
                       policy_.steps.size());
  }

  Canary with_figures() const {
    Canary next = canary_;
    next.clear_order();
    next.clear_figures();
    if (is_counted_) *next.mutable_figures() = watch_.figures();
    return next;
  }

  std::string findings() const {
    if (!is_counted_) return "the new tasks kept running; no requests were counted";
    if (const std::string silent = watch_.silent_node(); !silent.empty())
      return fmt::format("entry node {} does not report its requests; so far {}", silent, figures());
    if (verdict_ == CanaryVerdict::good) return figures();
    if (verdict_ == CanaryVerdict::doubtful) return "too little traffic to judge: " + figures();
    return fmt::format("too little traffic to judge ({} requests are needed): {}", requests_needed(policy_.max_errors),
                       figures());
  }

  std::string share() const {
    if (has_routes_ && !old_tasks_serve_routes_)
      return "old tasks cannot serve the new route, so new tasks get all its requests";
    if (!has_routes_ && step_.percent > 0) return "new tasks run beside the old ones";
    return fmt::format("new tasks get {}% of the requests", step_.percent);
  }

  Canary begin() const {
    Canary next = canary_;
    next.set_phase(Canary::OBSERVING);
    next.set_percent(step_.percent);
    next.clear_figures();
    const std::string time =
        step_.time_ns == 0 ? "until \"skein service promote\"" : "for " + go_duration(step_.time_ns);
    canary::set_message(next, fmt::format("{}: {} {}", step_name(), share(), time));
    return next;
  }

  Canary prolong() const {
    Canary next = with_figures();
    canary::set_message(next, fmt::format("{} lasts longer: {} requests to the new tasks have no answer yet",
                                          step_name(), open_requests()));
    return next;
  }

  Canary wait() const {
    Canary next = with_figures();
    next.set_phase(Canary::WAITING);
    canary::set_message(
        next, fmt::format("{} waits for more requests or \"skein service promote\": {}", step_name(), findings()));
    return next;
  }

  Canary pass(const std::string& why, bool all_steps) const {
    Canary next = with_figures();
    if (all_steps || canary_.step() + 1 >= policy_.steps.size()) return concluded(next, Canary::PASSED, why);
    next.set_phase(Canary::STARTING);
    next.set_step(canary_.step() + 1);
    canary::set_message(next, fmt::format("{} is over: {}", step_name(), why));
    return next;
  }

  Canary obey() const {
    const std::string counted = is_counted_ ? "; " + figures() : "";
    if (canary_.order() == Canary::REJECT)
      return concluded(with_figures(), Canary::FAILED, "rejected by a user" + counted);
    return pass("promoted by a user" + counted, canary_.order() == Canary::ALL_STEPS);
  }

  const ServiceSpec& spec_;
  const Canary& canary_;
  const canary::Policy& policy_;
  const CanaryWatch& watch_;
  const canary::Step& step_;
  const bool has_routes_;
  const bool old_tasks_serve_routes_;
  const bool is_counted_;
  const CanaryVerdict verdict_;
};

}  // namespace

CanaryProgress next_canary_step(const Service& service, const canary::Policy& policy, const CanaryWatch& watch,
                                CanaryTasks tasks, std::int64_t now_ns) {
  return CanaryStepper{service, policy, watch}.run(tasks, now_ns);
}

Canary concluded(Canary canary, Canary::Phase phase, const std::string& message) {
  canary.set_phase(phase);
  canary.set_active(phase == Canary::FAILED);
  canary.clear_percent();
  canary.clear_order();
  canary::set_message(canary, message);
  return canary;
}

}  // namespace skein::plan
