#include "netmesh/plan/unmade_links.h"

#include <algorithm>
#include <map>
#include <utility>

#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

// The task whose own interface the step makes or configures; empty: it does something else.
std::string task_of(const WantedNetwork& wanted, const Step& step) {
  if (const auto* make = std::get_if<MakeLink>(&step)) return make->link.parent.empty() ? "" : make->space;
  if (const auto* dress = std::get_if<DressLink>(&step)) return dress->link.parent.empty() ? "" : dress->space;
  const auto* setting = std::get_if<SetSysctl>(&step);
  if (setting == nullptr) return {};
  const bool is_asked = std::ranges::any_of(wanted.sandboxes, [&](const WantedSandbox& each) {
    return each.task.str() == setting->space && interface_sysctls(each).contains(setting->key);
  });
  return is_asked ? setting->space : "";
}

void refuse_if_failed(const std::string& task, const Step& step, const std::vector<std::string>& problems, Plan& plan) {
  const std::string begins = text_in_problem(step) + ": ";
  const auto why = std::ranges::find_if(problems, [&](const std::string& each) { return each.starts_with(begins); });
  if (why == problems.end()) return;
  std::string reason = *why;
  const std::string place = " in " + task;  // users do not know the id of a standalone container's sandbox
  if (const std::size_t at = reason.find(place); at != std::string::npos) reason.erase(at, place.size());
  plan.refused.emplace(TaskId{task}, std::move(reason));
}

// A failed port of a node's bridge refuses the task. On an overlay the task waits instead, because the kernel may still
// be destroying an earlier VXLAN device with the same number.
void hold_back_legs(const WantedNetwork& wanted, const std::vector<std::string>& problems, Plan& plan) {
  std::map<std::pair<std::string, std::string>, const Step*> unconfigured;  // by space and link
  for (const Step& step : plan.steps)
    if (const auto* dress = std::get_if<DressLink>(&step)) unconfigured[{dress->space, dress->name}] = &step;
  if (unconfigured.empty()) return;
  const bool has_other_nodes = wanted.state != nullptr && wanted.state->nodes().size() > 1;
  for (const Leg& leg : plan.legs) {
    const auto outside = unconfigured.find({leg.outside_space, leg.outside});
    if (leg.outside_space == kNodeSpace) {
      if (outside != unconfigured.end()) refuse_if_failed(leg.space, *outside->second, problems, plan);
    } else if (outside != unconfigured.end() || unconfigured.contains({leg.space, leg.inside}) ||
               (has_other_nodes && unconfigured.contains({leg.outside_space, kOverlayVxlan}))) {
      plan.missing[leg.space].push_back(leg.outside_space.substr(overlay_space("").size()));
    }
  }
}

}  // namespace

void hold_back_unconnected(const WantedNetwork& wanted, const std::vector<std::string>& problems, Plan& plan) {
  for (const Step& step : plan.steps) {
    if (const std::string task = task_of(wanted, step); !task.empty()) refuse_if_failed(task, step, problems, plan);
  }
  hold_back_legs(wanted, problems, plan);
}

}  // namespace skein::mesh
