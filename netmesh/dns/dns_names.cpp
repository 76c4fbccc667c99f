#include "netmesh/dns/dns_names.h"

#include <algorithm>
#include <set>

#include "events/base/ascii.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

void append(std::vector<Ipv4>& to, const std::vector<Ipv4>& more) { to.insert(to.end(), more.begin(), more.end()); }

}  // namespace

DnsNames::Names& DnsNames::add_zone(const std::string& id) { return *(networks_[id] = std::make_shared<Names>()); }

DnsNames::DnsNames(const WantedNetwork& wanted, const NetworkIndex& index, const std::set<std::string>& left_out)
    : sixes_{index.sixes} {
  for (const auto& [id, overlay] : index.overlays) {
    if (overlay.network->spec().ingress() || left_out.contains(id)) continue;
    Names& names = add_zone(id);
    names.network = lower_case(overlay.network->spec().name());
    for (const MeshService* service : overlay.members) add_service(*service, id, overlay, names);
    add_tasks(overlay, names);
  }
  add_own(wanted, left_out);
}

DnsNames::DnsNames(const ProxyNames& message, const DnsNames& before) {
  for (const std::string& id : message.kept())
    if (const auto kept = before.networks_.find(id); kept != before.networks_.end()) networks_.insert(*kept);
  for (const ProxyAddress& six : message.sixes()) sixes_[Ipv4{six.address()}] = six.text();
  for (const ProxyZone& zone : message.zones()) {
    Names& names = add_zone(zone.network_id());
    names.network = zone.network_name();
    for (const ProxyAddress& pointer : zone.pointers()) names.names[Ipv4{pointer.address()}] = pointer.text();
    for (const ProxyName& name : zone.names()) {
      Named& named = names.named[name.name()];
      named.has_six = name.has_six();
      for (const std::uint32_t address : name.addresses()) named.addresses.push_back({address});
    }
  }
}

ProxyNames DnsNames::message() const {
  const auto fill = [](ProxyAddress& entry, Ipv4 address, const std::string& text) {
    entry.set_address(address.value);
    entry.set_text(text);
  };
  ProxyNames message;
  for (const auto& [address, six] : sixes_) fill(*message.add_sixes(), address, six);
  for (const auto& [id, names] : networks_) {
    ProxyZone& zone = *message.add_zones();
    zone.set_network_id(id);
    zone.set_network_name(names->network);
    for (const auto& [address, name] : names->names) fill(*zone.add_pointers(), address, name);
    for (const auto& [text, named] : names->named) {
      ProxyName& name = *zone.add_names();
      name.set_name(text);
      name.set_has_six(named.has_six);
      for (const Ipv4 address : named.addresses) name.add_addresses(address.value);
    }
  }
  return message;
}

void DnsNames::add_own(const WantedNetwork& wanted, const std::set<std::string>& left_out) {
  for (const Network& network : wanted.own)
    if (network.id() != kDefaultBridge) add_zone(network.id()).network = lower_case(network.spec().name());
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    if (sandbox.names.empty()) continue;
    for (const TaskNetwork& attachment : sandbox.networks) {
      const auto names = networks_.find(attachment.network_id());
      if (attachment.addresses().empty() || (names == networks_.end() && !left_out.contains(attachment.network_id())))
        continue;
      if (const std::string six = six_in(attachment.addresses()); !six.empty())
        sixes_[address_in(attachment.addresses(0))] = six.substr(0, six.find('/'));
      if (names != networks_.end()) add_container(sandbox, attachment, *names->second);
    }
  }
}

// On an overlay the network state names the container already, but has its aliases only once the leader knows of its
// start.
void DnsNames::add_container(const WantedSandbox& sandbox, const TaskNetwork& attachment, Names& names) {
  const Ipv4 address = address_in(attachment.addresses(0));
  const auto [holder, is_new] = names.names.emplace(address, sandbox.names.front());
  if (holder->second != sandbox.names.front()) return;
  std::set<std::string> called;
  if (is_new)
    for (const std::string& name : sandbox.names) called.insert(lower_case(name));
  for (const std::string& alias : attachment.aliases()) called.insert(lower_case(alias));
  for (const std::string& name : called) {
    Named& named = names.named[name];
    const bool is_of_service = !named.has_six;
    if (is_new || (!is_of_service && std::ranges::count(named.addresses, address) == 0))
      named.addresses.push_back(address);
  }
}

// A service's name wins over what tasks are called. Containers of different nodes may have one name. One without
// aliases is stopped, and counts only if nothing else has its name.
void DnsNames::add_tasks(const Overlay& overlay, Names& names) {
  std::map<std::string, Named> called, stopped;
  MeshTask told;
  const auto add = [&](const OverlayTask& task) {
    names.names[task.address] = task.task->unpack(told).name();
    // The `names` of a standalone container are its aliases of all networks together.
    const bool is_standalone = told.service_id().empty();
    const auto& aliases = is_standalone ? attachment_to(overlay.network->id(), told).aliases() : told.names();
    (is_standalone && aliases.empty() ? stopped : called)[lower_case(told.name())].addresses.push_back(task.address);
    for (const std::string& name : aliases) {
      if (name.empty()) continue;
      std::vector<Ipv4>& addresses = called[lower_case(name)].addresses;
      if (addresses.empty() || addresses.back() != task.address) addresses.push_back(task.address);
    }
  };
  for (const auto& [service, group] : overlay.tasks->groups()) std::ranges::for_each(group->tasks, add);
  names.named.merge(called);
  names.named.merge(stopped);
}

// Services may share an alias, also with another's name: it stands for all of them.
void DnsNames::add_service(const MeshService& service, const std::string& id, const Overlay& overlay, Names& names) {
  const TaskGroup* group = overlay.tasks->group_of(service.id());
  std::vector<Ipv4> vips;
  for (const VirtualIp& vip : service.virtual_ips()) {
    if (vip.network_id() == id && !address_in(vip.addr()).none()) vips.push_back(address_in(vip.addr()));
  }
  if (group == nullptr && vips.empty()) return;
  std::set<std::string> called{lower_case(service.name())};
  std::vector<Ipv4> serving;
  if (group != nullptr) {
    MeshTask told;
    for (const OverlayTask& task : group->tasks) {
      if (task.serves) serving.push_back(task.address);
      const TaskNetwork& network = attachment_to(id, task.task->unpack(told));
      for (const std::string& alias : network.aliases()) called.insert(lower_case(alias));
    }
  }
  for (const Ipv4 vip : vips) names.names[vip] = service.name();
  for (const std::string& name : called) {
    Named& itself = names.named[name];
    itself.has_six = false;
    append(itself.addresses, vips.empty() ? serving : vips);
    append(names.named["tasks." + name].addresses, serving);
  }
}

std::optional<DnsNames::Named> DnsNames::find(const std::string& name, const std::vector<std::string>& networks) const {
  const std::string asked = lower_case(name);
  for (const std::string& id : networks) {
    const auto network = networks_.find(id);
    if (network == networks_.end()) continue;
    const Names& names = *network->second;
    if (const auto found = names.named.find(asked); found != names.named.end()) return found->second;
    const std::string suffix = "." + names.network;
    if (!asked.ends_with(suffix)) continue;
    const auto found = names.named.find(asked.substr(0, asked.size() - suffix.size()));
    if (found != names.named.end()) return found->second;
  }
  return std::nullopt;
}

std::vector<std::string> DnsNames::sixes_of(const std::vector<Ipv4>& addresses) const {
  std::vector<std::string> out;
  for (const Ipv4 address : addresses) {
    if (const auto six = sixes_.find(address); six != sixes_.end()) out.push_back(six->second);
  }
  return out;
}

Ipv4 DnsNames::beside(const std::string& six) const {
  const auto found = std::find_if(sixes_.begin(), sixes_.end(), [&](const auto& entry) { return entry.second == six; });
  return found == sixes_.end() ? Ipv4{} : found->first;
}

std::optional<std::string> DnsNames::name_of(Ipv4 address, const std::vector<std::string>& networks) const {
  for (const std::string& id : networks) {
    const auto network = networks_.find(id);
    if (network == networks_.end()) continue;
    const auto found = network->second->names.find(address);
    if (found != network->second->names.end()) return found->second + "." + network->second->network;
  }
  return std::nullopt;
}

}  // namespace skein::mesh
