// EngineListing: all objects of an engine, as returned by its API; the input for the plan of a migration. Reading it
// changes nothing. Errors: the daemon's.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "tools/skein/client/engine_client.h"

namespace skein::cli {

struct EngineListing {
  std::string id, hostname;  // of the engine
  std::string node_id{};
  bool in_swarm = false;
  bool is_manager = false;  // if false, the lists of the swarm's objects are empty
  std::vector<Json> images{}, volumes{}, networks{};
  std::vector<Json> containers{};  // as inspected, including those of services; oldest first
  std::vector<Json> nodes{}, configs{}, secrets{}, services{}, tasks{};
  std::map<std::string, std::string> network_names{};  // by id; also the swarm's "host" and "bridge", which no list has
};

Result<EngineListing> list_engine(EngineClient& engine);

std::string node_hostname(const Json& node);
bool is_plain_volume(const Json& volume);  // its content is a folder of the engine
// Whether it belongs to a task of a service, which the swarm creates and removes.
bool is_of_service(const Json& container);
bool is_running_task(const Json& container, const std::string& service_id);
std::vector<std::string> bind_sources(const Json& container);

}  // namespace skein::cli
