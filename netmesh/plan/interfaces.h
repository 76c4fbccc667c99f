// Names, settings and addresses of a container's interfaces, where its user has chosen some (InterfaceSettings). Pure.
#pragma once
#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "actors/ports/network_plane.h"

namespace skein::mesh {

const InterfaceSettings& settings_for(const WantedSandbox& sandbox, const std::string& network_id);
// The interface on the sandbox's network with this number. One number more: the leg on docker_gwbridge, whose
// settings have that name as their key.
std::string interface_name(const WantedSandbox& sandbox, std::size_t number);
// Settings that name one of the interfaces.
std::map<std::string, std::string> interface_sysctls(const WantedSandbox& sandbox);

}  // namespace skein::mesh
