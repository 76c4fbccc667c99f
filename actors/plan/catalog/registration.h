// Registration: the service names under which a container is listed in the catalog, by the rules of registrator.
//
// There is one service for each published port. The variables and labels SERVICE_NAME, SERVICE_TAGS, SERVICE_ID and
// SERVICE_IGNORE configure it; SERVICE_<container port>_... applies to one port and has priority. Every other
// SERVICE_X=v becomes the metadata entry x. Variables without that prefix may hold secrets and are never returned.
// Source: gliderlabs/registrator, bridge/bridge.go and util.go. Pure; any thread.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/proto/catalog.pb.h"
#include "events/proto/types.pb.h"

namespace skein::plan {

struct RegistrationFacts {
  std::string image;                                          // as the user wrote it
  std::vector<std::pair<std::string, std::string>> settings;  // variables, then labels: the last one wins
  std::vector<PortConfig> ports;                              // published_port set
  std::string name = {};                                      // unless a setting gives one; empty: that of the image
};

// Parses "KEY=value"; takes only SERVICE_[PORT_]NAME, TAGS, ID and IGNORE.
void add_variable(std::string_view variable, RegistrationFacts& into);

// In the order of the container ports. Ports that are published on a loopback address only are left out, because other
// nodes cannot reach them.
std::vector<CatalogService> services_of(const RegistrationFacts& facts);

// The last path component of the image's name, without tag and digest.
std::string name_of_image(std::string_view image);

}  // namespace skein::plan
