#include "events/domain/network.h"

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/ids.h"
#include "events/domain/network_plan.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/spec/service_spec.h"
#include "events/domain/stamp.h"

namespace skein::network {
namespace {

// Each node takes the subnet and the options from a network of its own, and chooses the addresses there.
Result<void> validate_node_driver(const NetworkSpec& spec) {
  const std::string& driver = spec.driver();
  if (driver != "macvlan" && driver != "ipvlan" && driver != "bridge")
    return Refusal{Errc::unimplemented, "network driver " + driver +
                                            " is not supported: swarm networks use overlay, macvlan, ipvlan or bridge"};
  if (spec.config_from().empty() && driver != "bridge")
    return invalid("a " + driver +
                   " network of the swarm needs --config-from: create a network with --config-only and an --ip-range "
                   "of its own on each node");
  if (!spec.config_from().empty() && (!spec.ipam().empty() || !spec.driver_options().empty() || spec.ipv6()))
    return Refusal{Errc::forbidden,
                   "user-specified configurations are not supported if the network depends on a configuration network"};
  return {};
}

Result<void> validate(const NetworkSpec& spec) {
  if (spec.ingress() && spec.driver() != kOverlay)
    return Refusal{Errc::unimplemented, "only overlay driver is currently supported for ingress network"};
  if (spec.attachable() && spec.ingress()) return invalid("ingress network cannot be attachable");
  if (auto valid = service::validate_name(spec.name()); !valid) return valid.refusal();
  if (auto valid = check_labels(spec.labels()); !valid) return valid;
  if (auto valid = check_labels(spec.driver_options()); !valid) return valid;
  for (const Label& label : spec.labels()) {
    if (label.key() == kPredefinedLabel) {
      return Refusal{Errc::forbidden, "label " + label.key() +
                                          " is for internally created predefined networks and cannot be applied by "
                                          "users"};
    }
  }
  if (!spec.ipam_driver().empty() && spec.ipam_driver() != "default") return invalid("invalid IPAM specified");
  if (spec.driver() != kOverlay) return validate_node_driver(spec);
  if (!spec.config_from().empty())
    return Refusal{Errc::unimplemented,
                   "a configuration from network " + spec.config_from() + " is not supported by the overlay driver"};
  for (const Label& option : spec.driver_options())
    if (option.key() == "com.docker.network.driver.mtu" && !std::ranges::all_of(option.value(), is_digit))
      return invalid("invalid MTU value \"" + option.value() + "\": it must be a number of bytes");
  return {};
}

NetworkSpec with_defaults(NetworkSpec spec) {
  if (spec.driver().empty()) spec.set_driver(std::string{kOverlay});
  return spec;
}

Event created(const std::string& id, NetworkSpec spec, std::vector<IpamConfig> ipam, std::uint32_t vni) {
  Event event = event_for(id);
  NetworkCreated& body = *event.mutable_network_created();
  *body.mutable_spec() = std::move(spec);
  for (IpamConfig& config : ipam) *body.add_ipam() = std::move(config);
  body.set_vni(vni);
  return event;
}

void fold(Network& state, const NetworkCreated& created) {
  *state.mutable_spec() = created.spec();
  *state.mutable_ipam() = created.ipam();
  state.set_vni(created.vni());
  state.set_predefined(created.predefined());
}

Result<void> check_unused(const Network& state, const NetworkUse& use) {
  const auto refused = [](std::string text) { return Refusal{Errc::failed_precondition, std::move(text)}; };
  const std::string subject = "network " + state.id() + " is in use by ";
  if (!use.services.empty()) {
    const std::string& service = *std::min_element(use.services.begin(), use.services.end());
    if (!state.spec().ingress()) return refused(subject + "service " + service);
    return refused("ingress network cannot be removed because service " + service + " depends on it");
  }
  if (!use.tasks.empty()) return refused(subject + "task " + *std::min_element(use.tasks.begin(), use.tasks.end()));
  return {};
}

}  // namespace

bool is_encrypted(const NetworkSpec& spec) {
  const auto& options = spec.driver_options();
  return std::any_of(options.begin(), options.end(), [](const Label& one) { return one.key() == "encrypted"; });
}

Result<Decision> decide(const Network& state, const CreateNetwork& command, const NetworkFacts& facts,
                        const DecideContext& context) {
  NetworkSpec spec = with_defaults(command.spec());
  if (auto valid = validate(spec); !valid) return valid.refusal();
  if (state.revision() != 0)
    return Refusal{Errc::already_exists, "network with name " + spec.name() + " already exists"};
  if (spec.ingress() && !facts.ingress_id.empty())
    return Refusal{Errc::already_exists, "ingress network (" + facts.ingress_id + ") is already present"};
  Decision decision;
  if (spec.driver() != kOverlay) {
    decision.events.push_back(created(state.id(), std::move(spec), {}, 0));
    return decision;
  }
  auto ipam = plan_subnets(spec, facts);
  if (!ipam) return ipam.refusal();
  // Not the lowest free one: a node whose daemon is stopped still sends with the ids of removed networks.
  const std::uint64_t skipped = spec.ingress() ? 0 : context.rng.below(kVniMax - kVniMin);
  const auto vni = plan_vni(spec, facts, kVniMin + static_cast<std::uint32_t>(skipped));
  if (!vni) return vni.refusal();
  const bool has_v6 = std::any_of(ipam->begin(), ipam->end(), [](const IpamConfig& config) {
    return config.subnet().find(':') != std::string::npos;
  });
  if (spec.ipv6() && !has_v6) ipam->push_back(own_v6_subnet(*vni));
  decision.events.push_back(created(state.id(), std::move(spec), *std::move(ipam), *vni));
  return decision;
}

Result<Decision> decide(const Network& state, const RemoveNetwork& command, const NetworkUse& use,
                        const DecideContext&) {
  if (state.revision() == 0)
    return Refusal{Errc::not_found,
                   "network " + (state.id().empty() ? command.network_id() : state.id()) + " not found"};
  if (state.predefined())
    return Refusal{Errc::forbidden, state.spec().name() + " is a pre-defined network and cannot be removed"};
  if (auto unused = check_unused(state, use); !unused) return unused.refusal();
  Decision decision;
  Event event = event_for(state.id());
  event.mutable_network_removed();
  decision.events.push_back(std::move(event));
  return decision;
}

Result<Event> ingress(const std::vector<std::string>& pool, std::uint32_t subnet_size, const DecideContext& context) {
  NetworkSpec spec;
  spec.set_name("ingress");
  spec.set_driver(std::string{kOverlay});
  spec.set_ingress(true);
  NetworkFacts facts;
  facts.default_pool = pool;
  facts.subnet_size = subnet_size;
  auto ipam = plan_subnets(spec, facts);
  if (!ipam) return ipam.refusal();
  return created(random_id(context.rng), std::move(spec), *std::move(ipam), kVniMin);
}

void evolve(Network& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kNetworkCreated:
      stamp_created(state, event.id(), head);
      return fold(state, event.network_created());
    case Event::kNetworkRemoved:
      return stamp_changed(state, head);
    default:
      CHECK(false, "not an event of a network");
  }
}

}  // namespace skein::network
