#include "events/domain/spec/ways_out.h"

#include <filesystem>

namespace skein::service {

bool may_contain_socket(const std::string& source) {
  const std::string path = (std::filesystem::path{source} / "").lexically_normal().string();
  if (path == "/" || path == "/var/" || path.ends_with(".sock/") || path.ends_with(".socket/")) return true;
  return path.starts_with("/run/") || path.starts_with("/var/run/") || path.starts_with("/dev/") ||
         path.starts_with("/proc/") || path.starts_with("/sys/");
}

bool keeps_logs_on_node(const LogDriver& driver) {
  const std::string& name = driver.name();
  return name.empty() || name == "json-file" || name == "local" || name == "none";
}

}  // namespace skein::service
