#include "runtime/api/command_checks.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "runtime/api/api_context.h"
#include "runtime/api/json/service_spec_json.h"
#include "runtime/api/json/service_support.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/oci/templates.h"

namespace skein {
namespace {

constexpr std::size_t kNetworkNameMax = 1024;

// The list of unsupported fields is in the terms of Docker's JSON. `set`: the service's spec; empty for a new one.
Result<void> check_supported(const ServiceSpec& spec, const ServiceSpec& set) {
  const auto has_options = [](const NetworkAttachmentConfig& network) { return !network.driver_opts().empty(); };
  if (spec.task().container().isolation().empty() && std::ranges::none_of(spec.networks(), has_options) &&
      std::ranges::none_of(spec.task().networks(), has_options))
    return {};
  ReadFault fault;
  const nlohmann::json document = service_spec_to_json(spec);
  changed_service_from_json(JsonReader{document, "ServiceSpec", fault}, set);
  return fault.result();
}

Result<void> check_service_command(const ServiceSpec& spec, const std::string& registry_auth) {
  if (const auto credentials = parse_registry_auth(registry_auth); !credentials) return credentials.refusal();
  return check_templates(spec.task().container());
}

Result<void> check_service_creation(const CreateService& command) {
  if (auto supported = check_supported(command.spec(), {}); !supported) return supported;
  if (auto valid = check_new_log_options(command.spec().task().log_driver()); !valid) return valid;
  return check_service_command(command.spec(), command.registry_auth());
}

// An update may repeat unsupported fields and patterns that the service has already.
Result<void> check_service_update(const UpdateService& command, Gateway& gateway) {
  if (command.rollback()) return {};
  const auto& driver = command.spec().task().log_driver();
  Result<void> patterns = check_new_log_options(driver);
  if (!patterns || !check_supported(command.spec(), {})) {
    const ServicePtr set = read(gateway, [&](const View& view) { return view.service(command.service_id()); });
    if (auto supported = set ? check_supported(command.spec(), set->spec()) : Result<void>{}; !supported)
      return supported;
    if (!patterns && set && set->spec().task().log_driver().SerializeAsString() != driver.SerializeAsString())
      return patterns;
  }
  return check_service_command(command.spec(), command.registry_auth());
}

Result<void> check_network_creation(const NetworkSpec& spec, const LocalNetworks& networks) {
  if (auto known = check_network_name_and_driver(spec); !known) return known;
  const std::vector<LocalNetwork> own = networks.local_networks();
  if (std::ranges::find(own, spec.name(), &LocalNetwork::name) == own.end()) return {};
  return Refusal{Errc::already_exists, "network with name " + spec.name() + " already exists"};
}

Result<void> check_tag_creation(const Tag& tag, Gateway& gateway) {
  std::uint64_t last = 0;
  gateway.read([&](const View& view) { last = view.index().value(); });
  if (tag.index() > last) return invalid("index " + std::to_string(tag.index()) + " is in the future");
  return {};
}

Result<void> check_templating(const FileSpec& spec) {
  const std::string& driver = spec.templating();
  if (driver.empty() || driver == "golang") return {};
  return invalid("Templating.Name \"" + driver + "\" is not supported: the only template driver is golang");
}

}  // namespace

Result<void> admit_command(const AccessChecks& checks, const LocalNetworks& networks, const Caller& caller,
                           const Command& command, Gateway& gateway) {
  if (checks.command)
    if (Result<void> may = checks.command(caller, command, gateway); !may) return may;
  switch (command.body_case()) {
    case Command::kCreateService:
      return check_service_creation(command.create_service());
    case Command::kUpdateService:
      return check_service_update(command.update_service(), gateway);
    case Command::kCreateTag:
      return check_tag_creation(command.create_tag().tag(), gateway);
    case Command::kCreateNetwork:
      return check_network_creation(command.create_network().spec(), networks);
    case Command::kCreateSecret:
      return check_templating(command.create_secret().spec());
    case Command::kCreateConfig:
      return check_templating(command.create_config().spec());
    default:
      return {};
  }
}

Result<void> check_network_name_and_driver(const NetworkSpec& spec) {
  constexpr std::array<std::string_view, 5> kDrivers{"", "bridge", "ipvlan", "macvlan", "overlay"};
  const std::string &name = spec.name(), &driver = spec.driver();
  if (name == "bridge" || name == "host" || name == "none" || name == "default")
    return Refusal{Errc::forbidden, "operation is not permitted on predefined " + name + " network"};
  if (name.empty()) return Refusal{Errc::invalid, "invalid name: name is empty"};
  if (name.size() > kNetworkNameMax)
    return invalid("invalid name: the name of a network has at most " + std::to_string(kNetworkNameMax) +
                   " characters");
  if (driver == "host" || driver == "null")
    return Refusal{Errc::forbidden, "only one instance of \"" + driver + "\" network is allowed"};
  if (std::ranges::find(kDrivers, driver) != kDrivers.end()) return {};
  return Refusal{Errc::not_found, "could not find plugin " + driver + " in v1 plugin registry: plugin not found: the " +
                                      "available drivers are bridge, ipvlan, macvlan and overlay"};
}

}  // namespace skein
