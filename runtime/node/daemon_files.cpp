#include "runtime/node/daemon_files.h"

#include <fstream>

#include "events/base/files.h"
#include "events/base/ids.h"

namespace skein {

Result<std::string> engine_id(const std::string& data_root, Rng& rng) {
  const std::string path = data_root + "/engine-id";
  std::string id;
  if (std::ifstream{path} >> id) return id;
  id = random_id(rng);
  if (Result<void> written = replace_file(path, id + "\n"); !written) return written.refusal();
  return id;
}

Result<std::string> resolvers_file(const DaemonConfig& config) {
  if (config.dns.empty()) return std::string{"/etc/resolv.conf"};
  std::string text;
  for (const std::string& server : config.dns) text += "nameserver " + server + "\n";
  std::string path = config.exec_root + "/resolv.conf";
  if (Result<void> written = replace_file(path, text); !written) return written.refusal();
  return path;
}

}  // namespace skein
