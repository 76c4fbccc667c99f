// Values of flags that are little languages of their own: ports, mounts, secrets, health. Pure, but for env files.
//
// Refused (invalid) with docker's texts. Source: docker/cli opts/{port,mount,secret}.go, go-connections/nat.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {

// "active", "pause" or "drain"; "" is active.
Result<NodeSpec::Availability> parse_availability(const std::string& text);
// What --env-file reads: "NAME=value" or "NAME", a line each; comments and empty lines are left out.
Result<std::vector<std::string>> read_env_file(const std::string& path);
// Gives names without a value that of the environment; those that are not set there are left out.
std::vector<std::string> with_values(std::vector<std::string> variables, const Environment& environment);
// "8080:80", "8080:80/udp", "80", "8000-8002:80-82", "published=8080,target=80,protocol=tcp,mode=host".
Result<std::vector<PortConfig>> parse_ports(const std::string& text);
// "type=bind,source=/a,target=/b,readonly"
Result<Mount> parse_mount(const std::string& text);
// "name", "source=name,target=file,uid=0,gid=0,mode=0400". The id is for the caller to find.
Result<FileReference> parse_file_reference(const std::string& text, bool secret);
struct ExtraHost {
  std::string name, address;
};
// "name:address" or "name=address"; the address may be in brackets, or "host-gateway".
Result<ExtraHost> parse_extra_host(const std::string& text);
// "name=limit" or "name=soft:hard"
Result<Ulimit> parse_ulimit(const std::string& text);

}  // namespace skein::cli
