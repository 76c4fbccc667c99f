// RegistrySettings: settings for access to registries. They can change while the daemon runs.
#pragma once
#include <string>
#include <vector>

namespace skein {

struct RegistrySettings {
  std::vector<std::string> insecure;  // host:port or CIDR; loopback addresses are always included
  std::vector<std::string> mirrors;   // of Docker Hub, tried in this order before it: "https://mirror:5000"
  int downloads_max = 3;              // of layers, for one pull
  int download_attempts = 5;
  int retry_delay_s = 5;  // before the second attempt to transfer a layer; it grows by as much with each attempt
};

}  // namespace skein
