#include "netmesh/plan/step_effects.h"

#include <utility>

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

// The overlays in which the kernel may have removed neighbours itself, as it does at a change of a link. A task's link
// that is made or removed concerns only its own entry, for which the plan has a step.
std::set<std::string> spaces_with_changed_links(const std::vector<Step>& steps) {
  std::set<std::string> spaces;
  std::set<std::pair<std::string, std::string>> made;  // space, link
  for (const Step& step : steps) {
    const auto unless_harmless = [&](bool is_harmless) { is_harmless ? void() : add_touched(step, spaces); };
    std::visit(overloaded{[](const EditNeighbours&) {}, [](const EditRules&) {}, [](const EditServices&) {},
                          [&](const MakeLeg& s) {
                            spaces.insert(s.leg.space);
                            made.emplace(s.leg.outside_space, s.leg.outside);
                          },
                          [&](const DressLink& s) {
                            unless_harmless(made.contains({s.space, s.name}));
                          },
                          [&](const RemoveLink& s) { unless_harmless(s.link.starts_with(kTaskLinkPrefix)); },
                          [&](const auto&) { add_touched(step, spaces); }},
               step);
  }
  return spaces;
}

}  // namespace

std::set<std::string> touched_spaces(const std::vector<Step>& steps) {
  std::set<std::string> spaces;
  for (const Step& step : steps) add_touched(step, spaces);
  return spaces;
}

void expect_peers(const Plan& plan, bool is_certain, Seen& seen) {
  const std::set<std::string> unsure = is_certain ? spaces_with_changed_links(plan.steps) : touched_spaces(plan.steps);
  for (const Step& step : plan.steps)
    if (const auto* edit = std::get_if<EditServices>(&step); edit != nullptr && !unsure.contains(edit->space))
      apply_edits(*edit, seen.spaces.at(edit->space).services);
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
