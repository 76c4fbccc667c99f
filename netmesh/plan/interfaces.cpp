#include "netmesh/plan/interfaces.h"

#include <string_view>

#include "netmesh/plan/names.h"
#include "netmesh/plan/sysctl_name.h"

namespace skein::mesh {
namespace {

constexpr std::string_view kAnyInterface = ".IFNAME.";

}  // namespace

const InterfaceSettings& settings_for(const WantedSandbox& sandbox, const std::string& network_id) {
  static const InterfaceSettings kNone;
  const auto found = sandbox.interfaces.find(network_id);
  return found == sandbox.interfaces.end() ? kNone : found->second;
}

// Names are counted without the interfaces that have one of their own, as Docker does.
std::string interface_name(const WantedSandbox& sandbox, std::size_t number) {
  if (sandbox.interfaces.empty()) return leg_name(number);
  const std::string& egress = settings_for(sandbox, kBridgeNetworkName).name;
  if (number == sandbox.networks.size() && !egress.empty()) return egress;
  std::set<std::string> chosen{egress};
  std::size_t before = 0;
  for (std::size_t i = 0; i < sandbox.networks.size(); ++i) {
    const std::string& name = settings_for(sandbox, sandbox.networks[i].network_id()).name;
    if (i == number && !name.empty()) return name;
    if (i < number && name.empty()) ++before;
    chosen.insert(name);
  }
  for (std::size_t next = 0;; ++next)
    if (std::string name = leg_name(next); !chosen.contains(name) && before-- == 0) return name;
}

std::map<std::string, std::string> interface_sysctls(const WantedSandbox& sandbox) {
  std::map<std::string, std::string> out;
  for (std::size_t i = 0; i < sandbox.networks.size(); ++i) {
    for (const Label& setting : settings_for(sandbox, sandbox.networks[i].network_id()).sysctls) {
      std::string key = setting.key();
      const std::size_t at = key.find(kAnyInterface);
      if (at != std::string::npos) key.replace(at + 1, kAnyInterface.size() - 2, interface_name(sandbox, i));
      out[key] = single_spaced(setting.value());
    }
  }
  return out;
}

}  // namespace skein::mesh
