#include "netmesh/plan/step_effects.h"

#include "events/base/overloaded.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

void add_touched(const Step& step, std::set<std::string>& spaces) {
  std::visit(overloaded{[](const SaveMemory&) {}, [](const ForgetFlowsTo&) {}, [](const ForgetFlowsOf&) {},
                        [&](const MakeLeg& s) {
                          spaces.insert({s.leg.space, s.leg.outside_space});
                        },
                        [&](const auto& s) { spaces.insert(s.space); }},
             step);
}

// At a change of a link, the kernel may remove neighbours itself.
bool leaves_links_alone(const Step& step) {
  return std::holds_alternative<EditNeighbours>(step) || std::holds_alternative<EditRules>(step) ||
         std::holds_alternative<EditServices>(step);
}

}  // namespace

std::set<std::string> touched_spaces(const std::vector<Step>& steps) {
  std::set<std::string> spaces;
  for (const Step& step : steps) add_touched(step, spaces);
  return spaces;
}

void expect_neighbours(const Plan& plan, bool is_certain, Seen& seen) {
  std::set<std::string> unsure;
  for (const Step& step : plan.steps)
    if (!is_certain || !leaves_links_alone(step)) add_touched(step, unsure);
  for (const std::string& name : unsure)
    if (const auto space = seen.spaces.find(name); space != seen.spaces.end() && is_overlay_space(name))
      space->second.is_expired = true;
  for (const auto& [name, peers] : plan.peers) {
    if (unsure.contains(name)) continue;
    SeenNetns& space = seen.spaces.at(name);
    space.neighbours = {};
    space.peers = peers;
  }
}

}  // namespace skein::mesh
