#include "runtime/node/last_changes.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <memory>
#include <sstream>

#include "actors/node_actors.h"
#include "runtime/identity/node_identity.h"
#include "runtime/swarm/node_file.h"
#include "runtime/system/system_ports.h"
#include "runtime/volumes/node_volume_store.h"

namespace skein {
namespace {

constexpr int kLastChangesSecondsMax = 600;

Result<std::shared_ptr<const Credentials>> unpacked_identity(const std::string& packed) {
  auto credentials = std::make_shared<Credentials>();
  std::istringstream parts{packed};
  for (std::string* part : {&credentials->key_pem, &credentials->cert_pem, &credentials->roots_pem})
    std::getline(parts, *part, '\0');
  Result<PeerIdentity> self = read_identity(credentials->cert_pem);
  if (!self) return self.refusal();
  credentials->self = *std::move(self);
  return std::shared_ptr<const Credentials>{std::move(credentials)};
}

}  // namespace

std::string packed_identity(const Credentials& credentials) {
  return credentials.key_pem + '\0' + credentials.cert_pem + '\0' + credentials.roots_pem;
}

Result<void> send_last_changes(const LastChanges& of) {
  std::error_code missing;
  if (of.identity.empty() || std::filesystem::is_empty(volume_notes_folder(of.data_root), missing) || missing)
    return {};
  const auto file = read_node_file(of.data_root + "/swarm/node.json");
  if (!file) return file.refusal();
  if (!*file) return {};
  const auto credentials = unpacked_identity(of.identity);
  if (!credentials) return credentials.refusal();
  spdlog::info("volumes: sending the last changes to the copies");
  const auto store = NodeVolumeStore::open(
      {of.data_root, (*file)->node_id, (*file)->listen_addr, of.executor, [&] { return *credentials; }, {}, {}});
  const SystemClock clock;
  int seconds = 0;
  of.actors.send_last_changes((*file)->node_id, *store, clock, [&] {
    if (of.each_second) of.each_second();
    return ++seconds < kLastChangesSecondsMax;
  });
  store->stop();
  return {};
}

}  // namespace skein
