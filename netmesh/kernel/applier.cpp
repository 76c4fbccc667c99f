#include "netmesh/kernel/applier.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>
#include <set>
#include <thread>

#include "netmesh/kernel/ipsec.h"
#include "netmesh/kernel/ipvs.h"
#include "netmesh/kernel/kernel_handles.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/kernel/sysctl.h"
#include "netmesh/plan/address_bytes.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

constexpr int kSettleAttempts = 1500;
constexpr std::chrono::milliseconds kSettlePause{1};
constexpr std::size_t kOpenTablesMax = 20;  // libnftables takes only descriptors below 1024

bool has_ipv6(const Link& link) {
  return std::any_of(link.addresses.begin(), link.addresses.end(), [](const std::string& cidr) { return is_v6(cidr); });
}

// libnl reports EADDRINUSE as "Object exists".
Refusal explained(Refusal why, const Link& link) {
  if (why.code == Errc::already_exists && link.kind == "macvlan")
    why.text = fmt::format("MAC address {} is already in use on {}", link.mac, link.parent);
  return why;
}

class Applying {
 public:
  Applying(KernelHandles& handles, Memory memory) : handles_{handles} { applied_.memory = std::move(memory); }

  Applied run(const std::vector<Step>& steps) {
    for (const Step& step : steps) {
      if (!std::holds_alternative<RemoveLink>(step)) remove_doomed();
      note(text_in_problem(step), std::visit([this](const auto& s) { return carry_out(s); }, step));
    }
    remove_doomed();
    if (!flows_.tasks.empty() || !flows_.ports.empty()) forget_flows();
    for (const auto& [space, choice] : flows_inside_)
      note("delete tracked connections in " + space, forget_flows_in(space, choice));
    settle();
    return std::move(applied_);
  }

 private:
  void note(const std::string& what, const Result<void>& outcome) {
    if (!outcome) applied_.problems.push_back(what + ": " + outcome.refusal().text);
  }

  // Memory is written after the flows of those it no longer lists are gone.
  Result<void> carry_out(const SaveMemory& step) {
    if (!flows_.tasks.empty() && !forget_flows()) return Refusal{Errc::fault, "cannot delete all tracked connections"};
    auto saved = save_memory(handles_.memory_path, step.memory);
    if (saved) applied_.memory = step.memory;
    return saved;
  }

  Result<void> carry_out(const MakeSpace& step) {
    if (auto cleared = handles_.sandboxes.remove(step.space); !cleared) return cleared;
    if (auto made = handles_.sandboxes.make(step.space); !made || is_overlay_space(step.space)) return made;
    return handles_.in(step.space, [] { return start_without_ipv6(); });
  }
  Result<void> carry_out(const RemoveSpace& step) { return handles_.sandboxes.remove(step.space); }

  // Gathered up to the next step of another kind, because removing many costs as much as removing one.
  Result<void> carry_out(const RemoveLink& step) {
    doomed_[step.space].push_back(step.link);
    return {};
  }

  // A VXLAN device, or one with a parent, is made from here, whence it sends; anything else from inside.
  Result<void> carry_out(const MakeLink& step) {
    if (!step.link.parent.empty())
      return with_namespace(step.space,
                            [&](int netns) { return handles_.links.make_child(step.name, step.link, netns); });
    if (!step.link.vxlan)
      return handles_.in(step.space, [&](Links& links) { return links.make_bridge(step.name, step.link.mac); });
    if (step.link.vxlan->port == unprotected_port_) return Refusal{Errc::fault, "its IPsec policies are missing"};
    return with_namespace(step.space,
                          [&](int netns) { return handles_.links.make_vxlan(step.name, *step.link.vxlan, netns); });
  }

  Result<void> carry_out(const MakeLeg& step) {
    return with_namespace(step.leg.space, [&](int netns) {
      const VethPair pair{step.leg.outside, step.leg.inside, netns, step.mac, "task " + step.leg.space};
      return handles_.in(step.leg.outside_space, [&](Links& links) {
        Result<void> made = links.make_veth(pair);
        // A bridge port needs no IPv6 routes of its own, and the kernel walks all routes at each change of a link.
        if (made) (void)disable_ipv6(pair.outside);
        return made;
      });
    });
  }

  Result<void> with_namespace(const std::string& space, const std::function<Result<void>(int)>& work) {
    const std::string path = handles_.sandboxes.path_of(space);
    const int netns = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (netns < 0) return Refusal{Errc::fault, fmt::format("open {}: {}", path, std::strerror(errno))};
    auto done = work(netns);
    ::close(netns);
    return done;
  }

  // The kernel sends a gratuitous ARP for the addresses that a link has when it comes up. Without one, the LAN's
  // switches and hosts keep sending to the machine that had the address before.
  static Result<void> prepare_announcement(Links& links, const DressLink& step) {
    const auto index = links.index_of(step.name);
    if (!index) return index.refusal();
    for (const std::string& cidr : step.link.addresses)
      if (auto added = is_v6(cidr) ? Result<void>{} : links.add_address(*index, cidr); !added) return added;
    return write_sysctl("net.ipv4.conf.all.arp_notify", "1");
  }

  Result<void> carry_out(const DressLink& step) {
    if (!step.link.master.empty()) attached_[step.space].insert(step.name);
    return handles_.in(step.space, [&](Links& links) -> Result<void> {
      if (!step.link.parent.empty())
        if (auto prepared = prepare_announcement(links, step); !prepared) return prepared;
      Link link = step.link;
      if (step.has_mac) link.mac.clear();
      if (auto dressed = links.dress(step.name, link); !dressed) return explained(dressed.refusal(), step.link);
      const auto index = links.index_of(step.name);
      if (!index) return index.refusal();
      for (const std::string& cidr : step.strange) {
        if (auto removed = links.remove_address(*index, cidr); !removed) return removed;
      }
      if (has_ipv6(step.link))
        if (auto enabled = enable_ipv6(step.name); !enabled) return enabled;
      for (const std::string& cidr : step.link.addresses) {
        if (auto added = links.add_address(*index, cidr); !added) return added;
      }
      return {};
    });
  }

  Result<void> carry_out(const SetSysctl& step) {
    return handles_.in(step.space, [&] { return write_sysctl(step.key, step.value); });
  }
  Result<void> carry_out(const AddRoute& step) {
    return routing(step.space, [&](Routing& routing) { return routing.add_route(step.route); });
  }
  Result<void> carry_out(const AddMarkRule& step) {
    return routing(step.space, [&](Routing& routing) { return routing.add_mark_rule(step.rule); });
  }
  Result<void> carry_out(const EditNeighbours& step) {
    return routing(step.space, [&](Routing& routing) -> Result<void> {
      if (auto removed = routing.remove(step.gone); !removed) return removed;
      return routing.add(step.fresh);
    });
  }
  Result<void> routing(const std::string& space, const std::function<Result<void>(Routing&)>& work) {
    return handles_.in(space, [&]() -> Result<void> {
      auto routing = Routing::open();
      if (!routing) return routing.refusal();
      return work(*routing);
    });
  }

  Result<void> carry_out(const EditRules& step) {
    if (step.space == kNodeSpace) {
      if (step.family == kIp6Family) return handles_.nft_ip6.write(step.edits);
      return (step.family == kBridgeFamily ? handles_.nft_bridge : handles_.nft_ip).write(step.edits);
    }
    if (edited_.size() == kOpenTablesMax) edited_.clear();
    return handles_.in(step.space, [&]() -> Result<void> {
      auto nft = Nft::open(step.family);
      if (!nft) return nft.refusal();
      return edited_.emplace_back(*std::move(nft)).write(step.edits);
    });
  }

  Result<void> carry_out(const EditServices& step) {
    return handles_.in(step.space, [&]() -> Result<void> {
      auto ipvs = Ipvs::open();
      if (!ipvs) return ipvs.refusal();
      return ipvs->edit(step.fresh, step.gone);
    });
  }

  Result<void> carry_out(const EditSealing& step) {
    unprotected_port_ = step.wanted.port;
    return handles_.in(step.space, [&]() -> Result<void> {
      auto ipsec = Ipsec::open();
      if (!ipsec) return ipsec.refusal();
      Result<void> made = ipsec->make(step.wanted);
      const Result<Sealing> now = made ? step.wanted : ipsec->read();
      if (now && now->port == step.wanted.port) unprotected_port_ = 0;
      return made;
    });
  }

  // Gathered for the node, because one listing of conntrack serves them all. Only the node translates flows that come
  // from other tasks.
  Result<void> carry_out(const ForgetFlowsOf& step) {
    if (step.space == kNodeSpace) {
      flows_.tasks.insert(step.addresses.begin(), step.addresses.end());
      return {};
    }
    return forget_flows_in(step.space,
                           {.tasks = {}, .ports = {}, .remaining = step.remaining, .targets = step.addresses});
  }
  Result<void> forget_flows_in(const std::string& space, const FlowChoice& choice) {
    return handles_.in(space, [&]() -> Result<void> {
      auto flows = Flows::open();
      if (!flows) return flows.refusal();
      return flows->forget(choice);
    });
  }
  Result<void> carry_out(const ForgetFlowsTo& step) {
    (step.space == kNodeSpace ? flows_ : flows_inside_[step.space]).ports[step.port] = step.former;
    return {};
  }

  void remove_doomed() {
    for (const auto& [space, names] : doomed_) {
      const auto remove = [&names = names](Links& links) { return links.remove_all(names); };
      note(fmt::format("remove links {}", fmt::join(names, " ")), handles_.in(space, remove));
    }
    doomed_.clear();
  }

  // The kernel lets a new port forward a moment after its carrier, on a worker of its own. A task must not start into
  // that gap: its first packets would be lost, and a retry takes a second. Bounded: a port may have no carrier at all.
  void settle() {
    for (int attempt = 0; attempt < kSettleAttempts && !attached_.empty(); ++attempt) {
      for (auto space = attached_.begin(); space != attached_.end();) {
        space = all_forward(space->first, space->second) ? attached_.erase(space) : std::next(space);
      }
      if (!attached_.empty()) std::this_thread::sleep_for(kSettlePause);
    }
  }

  bool all_forward(const std::string& space, std::set<std::string>& names) {
    const auto looked = handles_.in(space, [&](Links& inside) -> Result<void> {
      std::erase_if(names, [&](const std::string& name) {
        const Result<bool> forwards = inside.is_forwarding(name);
        return !forwards || *forwards;
      });
      return {};
    });
    return !looked || names.empty();
  }

  bool forget_flows() {
    const auto forgotten = handles_.flows.forget(flows_);
    note("delete tracked connections", forgotten);
    flows_ = {};
    return static_cast<bool>(forgotten);
  }

  KernelHandles& handles_;
  std::uint16_t unprotected_port_ = 0;  // of encrypted overlays, if its policies could not be set
  FlowChoice flows_;
  std::map<std::string, FlowChoice> flows_inside_;          // by space
  std::map<std::string, std::vector<std::string>> doomed_;  // space -> links
  std::map<std::string, std::set<std::string>> attached_;   // space -> links
  // Closing one waits until all processors have left the replaced rules, 10 to 20 ms. Closed together, they wait once.
  std::vector<Nft> edited_;
  Applied applied_;
};

}  // namespace

Applied apply_steps(KernelHandles& handles, const std::vector<Step>& steps, Memory memory) {
  return Applying{handles, std::move(memory)}.run(steps);
}

}  // namespace skein::mesh
