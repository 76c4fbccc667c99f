#include "runtime/catalog/dns_records.h"

#include <algorithm>

#include "events/base/ascii.h"
#include "runtime/catalog/catalog_json.h"

namespace skein::catalog {
namespace {

using Outcome = DnsResult::Outcome;

constexpr std::size_t kNameServersMax = 3;

std::string below(const std::string& name, const char* kind) {
  return name + "." + kind + "." + kDatacenter + ".consul.";
}

bool asks_for(DnsType asked, DnsType type) { return asked == type || asked == DnsType::any; }

DnsRecord address_record(std::string owner, const std::string& address) {
  const bool six = address.find(':') != std::string::npos;
  return {std::move(owner), six ? DnsType::aaaa : DnsType::a, {address}};
}

void add(DnsResult& result, DnsRecord record, std::vector<DnsRecord> beside = {}) {
  const bool known =
      std::ranges::any_of(result.answers, [&](const DnsAnswer& answer) { return answer.record == record; });
  if (!known) result.answers.push_back({std::move(record), std::move(beside)});
}

void add_address(DnsResult& result, const std::string& address, DnsType asked) {
  DnsRecord record = address_record({}, address);
  if (!address.empty() && asks_for(asked, record.type)) add(result, std::move(record));
}

// An address that is not that of the node gets a name of its own.
void add_server(DnsResult& result, const Instance& instance) {
  const std::string& address = instance.address();
  const std::string target = address == instance.node->shown.addr() ? below(instance.node->shown.name(), "node")
                                                                    : below(hex_of_address(address), "addr");
  add(result, {{}, DnsType::srv, {"1", "1", std::to_string(instance.service->port()), target}},
      {address_record(target, address)});
}

DnsResult of_service(const CatalogState& state, const AskedName& asked, DnsType type) {
  DnsResult result;
  bool there = false;
  for (const Instance& instance : state.instances_of(asked.name)) {
    const auto& tags = instance.service->tags();
    const auto fits = [&](const std::string& tag) { return lower_case(tag) == asked.tag; };
    const bool tagged = asked.tag.empty() || std::any_of(tags.begin(), tags.end(), fits);
    if (!tagged || !instance.passing()) continue;
    there = true;
    if (type == DnsType::srv) add_server(result, instance);
    add_address(result, instance.address(), type);
  }
  if (!there) result.outcome = Outcome::no_such_name;
  return result;
}

DnsResult of_node(const CatalogState& state, const AskedName& asked, DnsType type) {
  const KnownNode* const node = state.node_named(asked.name);
  if (node == nullptr) return {Outcome::no_such_name};
  DnsResult result;
  add_address(result, node->shown.addr(), type);
  if (asks_for(type, DnsType::txt))
    for (const Label& label : node->shown.labels())
      add(result, {{}, DnsType::txt, {label.value().empty() ? label.key() : label.key() + "=" + label.value()}});
  return result;
}

DnsResult of_address(const AskedName& asked, DnsType type) {
  if (asked.name.empty()) return {Outcome::no_such_name};
  DnsResult result;
  add_address(result, asked.name, type);
  return result;
}

// The node with this address; if there is none, services that have it.
DnsResult of_pointer(const CatalogState& state, const AskedName& asked, DnsType type) {
  DnsResult result;
  for (const KnownNode* node : state.nodes())
    if (!asked.name.empty() && node->shown.addr() == asked.name)
      add(result, {{}, DnsType::ptr, {below(node->shown.name(), "node")}});
  if (result.answers.empty())
    for (const std::string& name : state.service_names())
      for (const Instance& instance : state.instances_of(name))
        if (!asked.name.empty() && instance.address() == asked.name)
          add(result, {{}, DnsType::ptr, {below(name, "service")}});
  if (result.answers.empty()) result.outcome = Outcome::no_such_name;
  if (!asks_for(type, DnsType::ptr)) result.answers.clear();
  return result;
}

DnsResult of_domain(const CatalogState& state, DnsType type) {
  DnsResult result;
  if (asks_for(type, DnsType::soa)) add(result, start_of_authority(state));
  if (!asks_for(type, DnsType::ns)) return result;
  std::size_t servers = 0;
  for (const KnownNode* node : state.nodes()) {
    if (node->shown.manager_addr().empty() || !node->shown.ready() || ++servers > kNameServersMax) continue;
    const std::string name = below(node->shown.name(), "node");
    add(result, {{}, DnsType::ns, {name}}, {address_record(name, node->shown.addr())});
  }
  return result;
}

}  // namespace

DnsRecord start_of_authority(const CatalogState& state) {
  const std::string serial = std::to_string(static_cast<std::uint32_t>(state.index_of(kEverything)));
  return {"consul.", DnsType::soa, {"ns.consul.", "hostmaster.consul.", serial, "3600", "600", "86400", "0"}};
}

DnsResult dns_records(const CatalogState& state, const AskedName& asked, DnsType type) {
  if (type == DnsType::axfr) return {Outcome::unsupported};
  const bool needs_state = asked.kind == AskedName::Kind::service || asked.kind == AskedName::Kind::node ||
                           asked.kind == AskedName::Kind::reverse;
  if (needs_state && !state.is_known()) return {Outcome::failed};
  switch (asked.kind) {
    case AskedName::Kind::outside:
      return {Outcome::refused};
    case AskedName::Kind::domain:
      return of_domain(state, type);
    case AskedName::Kind::service:
      return of_service(state, asked, type);
    case AskedName::Kind::node:
      return of_node(state, asked, type);
    case AskedName::Kind::address:
      return of_address(asked, type);
    case AskedName::Kind::reverse:
      return of_pointer(state, asked, type);
    case AskedName::Kind::unknown:
      break;
  }
  return {Outcome::no_such_name};
}

}  // namespace skein::catalog
