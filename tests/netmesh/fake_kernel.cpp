#include "tests/netmesh/fake_kernel.h"

#include "events/base/overloaded.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {

SeenLink& FakeKernel::add_link(const std::string& space, const std::string& name, const std::string& kind) {
  SeenLink& link = seen_.spaces.at(space).links[name];
  link = {};
  link.index = next_index_++;
  link.kind = kind;
  link.up = false;
  return link;
}

void FakeKernel::remove_link(const std::string& space, const std::string& name) {
  SeenNetns& home = seen_.spaces.at(space);
  const SeenLink gone = home.links[name];
  home.links.erase(name);
  std::erase_if(home.routes, [&](const Route& route) { return route.link == name; });
  std::erase_if(home.neighbours.macs, [&](const auto& entry) { return entry.first.first == name; });
  std::erase_if(home.neighbours.forwards, [&](const auto& entry) { return entry.first.first == name; });
  std::erase_if(home.sysctls,
                [&](const auto& entry) { return entry.first.find("." + name + ".") != std::string::npos; });
  for (auto& [other, link] : home.links) {
    if (link.master == name) link.master.clear();
  }
  if (gone.kind != "veth") return;
  for (auto& [other, space_seen] : seen_.spaces) {
    for (const auto& [peer, link] : space_seen.links) {
      if (link.kind == "veth" && link.index == gone.peer_index) return remove_link(other, std::string{peer});
    }
  }
}

void FakeKernel::make_leg(const MakeLeg& step) {
  SeenLink& outside = add_link(step.leg.outside_space, step.leg.outside, "veth");
  SeenLink& inside = add_link(step.leg.space, step.leg.inside, "veth");
  outside.peer_index = inside.index;
  inside.peer_index = outside.index;
}

void FakeKernel::dress(SeenLink& link, const Link& wanted) {
  const std::string kind = link.kind;
  static_cast<Link&>(link) = wanted;
  link.kind = kind;
  link.up = true;
}

void FakeKernel::edit(RuleSet& rules, const RuleEdit& edit) {
  if (edit.kind == RuleEditKind::fill_chain || edit.kind == RuleEditKind::drop_chain)
    CHECK(rules.chains.contains(edit.name));
  if (edit.kind == RuleEditKind::add_element) CHECK(rules.frame.contains(edit.name));
  if (edit.kind == RuleEditKind::drop_element) CHECK(rules.elements[edit.name].contains(edit.key));
  apply_edit(edit, rules);
}

void FakeKernel::edit(Neighbours& entries, const EditNeighbours& step) {
  for (const auto& [key, mac] : step.gone.macs) entries.macs.erase(key);
  for (const auto& [key, node] : step.gone.forwards) entries.forwards.erase(key);
  for (const auto& [key, mac] : step.fresh.macs) entries.macs[key] = mac;
  for (const auto& [key, node] : step.fresh.forwards) {
    // A bridge knows a MAC at one port only.
    if (node.none()) {
      std::erase_if(entries.forwards,
                    [&](const auto& known) { return known.first.second == key.second && known.second.none(); });
    }
    entries.forwards[key] = node;
  }
}

void FakeKernel::carry_out(const Step& step) {
  std::visit(overloaded{
                 [&](const SaveMemory& s) { seen_.memory = s.memory; },
                 [&](const MakeSpace& s) { (seen_.spaces[s.space] = {}).bound = true; },
                 [&](const RemoveSpace& s) { seen_.spaces.erase(s.space); },
                 [&](const RemoveLink& s) { remove_link(s.space, s.link); },
                 [&](const MakeLink& s) { add_link(s.space, s.name, s.link.kind).vxlan = s.link.vxlan; },
                 [&](const MakeLeg& s) { make_leg(s); },
                 [&](const DressLink& s) { dress(seen_.spaces.at(s.space).links.at(s.name), s.link); },
                 [&](const SetSysctl& s) { seen_.spaces.at(s.space).sysctls[s.key] = s.value; },
                 [&](const AddRoute& s) { seen_.spaces.at(s.space).routes.insert(s.route); },
                 [&](const AddMarkRule& s) { seen_.spaces.at(s.space).mark_rules.insert(s.rule); },
                 [&](const EditNeighbours& s) { edit(seen_.spaces.at(s.space).neighbours, s); },
                 [&](const EditRules& s) {
                   SeenNetns& space = seen_.spaces.at(s.space);
                   for (const RuleEdit& one : s.edits) {
                     edit(s.family == kIpFamily    ? space.rules
                          : s.family == kIp6Family ? space.rules6
                                                   : space.bridge_rules,
                          one);
                   }
                 },
                 [&](const EditServices& s) { apply_edits(s, seen_.spaces.at(s.space).services); },
                 [&](const EditSealing& s) { seen_.spaces.at(s.space).sealing = s.wanted; },
                 [](const ForgetFlowsOf&) {},
                 [](const ForgetFlowsTo&) {},
             },
             step);
}

}  // namespace skein::mesh
