// Steps: the only things the mesh does to a node. The planner lists them in order; the applier carries each out.
//
// Every step can be repeated without harm, so a crash between two of them needs no undo. `space` names the namespace a
// step works in (netns.h). text() is the form that tests use.
#pragma once
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "netmesh/plan/memory.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

struct SaveMemory {
  Memory memory;
};
struct MakeSpace {  // bound to its file, loopback up
  std::string space;
};
struct RemoveSpace {  // unmounts and deletes its file
  std::string space;
};
struct RemoveLink {  // a veth's other end goes with it
  std::string space;
  std::string link;
};
struct MakeLink {  // all but veths
  std::string space;
  std::string name;
  Link link;
};
struct MakeLeg {
  Leg leg;
  std::string mac;
};
// Everything about a link but its kind; `strange` addresses are removed.
struct DressLink {
  std::string space;
  std::string name;
  Link link;
  std::vector<std::string> strange;
  bool has_mac = false;  // already; setting it again would remove the neighbours of the link
};
struct SetSysctl {
  std::string space;
  std::string key;
  std::string value;
};
struct AddRoute {
  std::string space;
  Route route;
};
struct AddMarkRule {
  std::string space;
  MarkRule rule;
};
struct EditNeighbours {
  std::string space;
  Neighbours gone;
  Neighbours fresh;  // new ones, and those that changed
};
struct EditRules {
  std::string space;
  std::string family;  // kIpFamily, kBridgeFamily
  std::vector<RuleEdit> edits;
};                     // one transaction
struct EditServices {  // of IPVS
  std::string space;
  VirtualServices fresh;  // new ones, and those that changed
  std::set<VirtualService> gone;
};
struct EditSealing {  // of IPsec
  std::string space;
  Sealing wanted;
};
struct ForgetFlowsOf {  // conntrack entries to tasks that are gone; on the node, also those from them
  std::string space;
  std::set<Ipv4> addresses;
  TasksByVip6 remaining = {};  // entries from these virtual IPs to other tasks are deleted, too
};
struct ForgetFlowsTo {  // conntrack entries to a port that are not translated, or translated to `former`
  std::string space;
  PortKey port;
  Ipv4 former = {};
};

using Step =
    std::variant<SaveMemory, MakeSpace, RemoveSpace, RemoveLink, MakeLink, MakeLeg, DressLink, SetSysctl, AddRoute,
                 AddMarkRule, EditNeighbours, EditRules, EditServices, EditSealing, ForgetFlowsOf, ForgetFlowsTo>;

EditServices service_edits(const std::string& space, const VirtualServices& want, const VirtualServices& have);
void apply_edits(const EditServices& step, VirtualServices& services);  // as the kernel does

std::string text(const Step& step);
std::string text_in_problem(const Step& step);  // without the addresses of all tasks

// True if, while these steps are not done, packets may go to a task that has ended or is to get no new ones. What is
// only not there yet leads nowhere.
bool leave_old_ways(const std::vector<Step>& undone);

}  // namespace skein::mesh
