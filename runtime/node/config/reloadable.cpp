#include "runtime/node/config/reloadable.h"

#include <nlohmann/json.hpp>

#include "runtime/node/daemon_config.h"

namespace skein {

RegistrySettings registry_settings(const DaemonConfig& config) {
  RegistrySettings settings{config.insecure_registries, config.registry_mirrors};
  if (config.downloads_max > 0) settings.downloads_max = config.downloads_max;
  if (config.download_attempts > 0) settings.download_attempts = config.download_attempts;
  settings.retry_delay_s = config.registry_retry_delay_s;
  return settings;
}

std::map<std::string, std::string> reload_attributes(const DaemonConfig& config) {
  const RegistrySettings registries = registry_settings(config);
  return {{"debug", config.debug ? "true" : "false"},
          {"labels", nlohmann::json(config.labels).dump()},
          {"insecure-registries", nlohmann::json(registries.insecure).dump()},
          {"registry-mirrors", nlohmann::json(registries.mirrors).dump()},
          {"max-concurrent-downloads", std::to_string(registries.downloads_max)},
          {"max-download-attempts", std::to_string(registries.download_attempts)},
          {"live-restore", "true"}};
}

std::string without_credentials(const std::string& url) {
  const std::size_t scheme = url.find("://");
  const std::size_t begin = scheme == std::string::npos ? 0 : scheme + 3;
  const std::size_t at = url.rfind('@');
  return at == std::string::npos || at < begin ? url : url.substr(0, begin) + "xxxxx:xxxxx" + url.substr(at);
}

}  // namespace skein
