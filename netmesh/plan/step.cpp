#include "netmesh/plan/step.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "events/base/overloaded.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

std::string text(const Allocation& allocation) {
  std::string out = allocation.address.none() ? "-" : allocation.address.text();
  for (const HostPort& port : allocation.host_ports) {
    out += fmt::format(",{}->{}", mesh::text(port.published), port.target);
  }
  return out;
}

std::string text(const SaveMemory& step) {
  std::string out = "save memory";
  for (const auto& [task, allocation] : step.memory.allocations) {
    out += fmt::format(" {}={}", task.str(), text(allocation));
  }
  return out;
}

// " in t1"; the node's own namespace goes without saying.
std::string in(const std::string& space) { return space == kNodeSpace ? "" : " in " + space; }

std::string text(const DressLink& step) {
  std::string out = fmt::format("configure {}", step.name);
  for (const std::string& address : step.link.addresses) out += " as " + address;
  if (!step.link.master.empty()) out += " at " + step.link.master;
  return out + in(step.space);
}

std::string text(const Neighbours& entries, const char* sign) {
  std::string out;
  for (const auto& [key, mac] : entries.macs) out += fmt::format("{}{} {} {}", sign, key.second, key.first, mac);
  for (const auto& [key, node] : entries.forwards) {
    out += fmt::format("{}{} by {}{}", sign, key.second, key.first, node.none() ? "" : " to " + node.text());
  }
  return out;
}

std::string text(const EditRules& step) {
  std::vector<std::string> edits;
  for (const RuleEdit& edit : step.edits) edits.push_back(mesh::text(edit));
  return fmt::format("edit {} rules{}: {}", step.family, in(step.space), fmt::join(edits, "; "));
}

std::string text(const VirtualService& service) {
  return service.mark == 0 ? mesh::text(service.port) : Ipv4{service.mark}.text();
}

std::string text(const EditServices& step) {
  std::string out = "balance" + in(step.space);
  for (const VirtualService& service : step.gone) out += "; remove " + text(service);
  for (const auto& [service, backends] : step.fresh) {
    out += "; " + text(service);
    for (const auto& [backend, weight] : backends) out += fmt::format(" {}*{}", backend.address.text(), weight);
  }
  return out;
}

std::string text(const EditSealing& step) {
  if (step.wanted.port == 0) return "encrypt nothing" + in(step.space);
  return fmt::format("encrypt port {} with {:x}, {} keys{}", step.wanted.port, step.wanted.spi,
                     step.wanted.seals.size(), in(step.space));
}

std::string text(const ForgetFlowsOf& step) {
  std::string out = "delete connections of";
  for (const Ipv4 address : step.addresses) out += " " + address.text();
  return out + in(step.space);
}

}  // namespace

EditServices service_edits(const std::string& space, const VirtualServices& want, const VirtualServices& have) {
  EditServices step{space, {}, {}};
  std::ranges::set_difference(want, have, std::inserter(step.fresh, step.fresh.end()));
  for (const auto& [service, backends] : have)
    if (!want.contains(service)) step.gone.insert(service);
  return step;
}

void apply_edits(const EditServices& step, VirtualServices& services) {
  for (const VirtualService& service : step.gone) services.erase(service);
  for (const auto& [service, backends] : step.fresh) services[service] = backends;
}

std::string text(const Step& step) {
  return std::visit(
      overloaded{
          [](const MakeSpace& s) { return "create namespace " + s.space; },
          [](const RemoveSpace& s) { return "remove namespace " + s.space; },
          [](const RemoveLink& s) { return "remove link " + s.link + in(s.space); },
          [](const MakeLink& s) { return fmt::format("create {} {}{}", s.link.kind, s.name, in(s.space)); },
          [](const MakeLeg& s) {
            return fmt::format("create veth {} {} of {} to {}{}", s.leg.inside, s.mac, s.leg.space, s.leg.outside,
                               in(s.leg.outside_space));
          },
          [](const SetSysctl& s) { return fmt::format("set {}={}{}", s.key, s.value, in(s.space)); },
          [](const AddRoute& s) {
            return fmt::format("route {} by {} {} table {}{}",
                               s.route.destination.none() ? "default" : s.route.destination.text(),
                               s.route.gateway.text(), s.route.link, s.route.table, in(s.space));
          },
          [](const AddMarkRule& s) {
            return fmt::format("route {}mark {} by table {}{}", s.rule.other ? "not " : "", s.rule.mark, s.rule.table,
                               in(s.space));
          },
          [](const EditNeighbours& s) {
            return "neighbours" + in(s.space) + ":" + text(s.gone, " -") + text(s.fresh, " +");
          },
          [](const ForgetFlowsTo& s) { return "delete connections to " + mesh::text(s.port) + in(s.space); },
          [](const auto& s) { return text(s); },
      },
      step);
}

std::string text_in_problem(const Step& step) {
  return std::holds_alternative<SaveMemory>(step) ? "save the addresses of tasks" : text(step);
}

bool leave_old_ways(const std::vector<Step>& undone) {
  std::set<std::string> absent;  // namespaces that are still to be made
  for (const Step& step : undone)
    if (const auto* made = std::get_if<MakeSpace>(&step)) absent.insert(made->space);
  const auto is_old_way = overloaded{
      [&](const RemoveLink& s) { return !absent.contains(s.space); },
      [&](const EditNeighbours& s) { return !absent.contains(s.space); },
      [&](const EditRules& s) { return !absent.contains(s.space); },
      [&](const EditServices& s) { return !absent.contains(s.space); },
      [](const auto&) { return false; },
  };
  return std::any_of(undone.begin(), undone.end(), [&](const Step& step) { return std::visit(is_old_way, step); });
}

}  // namespace skein::mesh
