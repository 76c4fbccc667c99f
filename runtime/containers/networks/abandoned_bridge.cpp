#include "runtime/containers/networks/abandoned_bridge.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "netmesh/kernel/links.h"

namespace skein {
namespace {

std::string network_of(const std::filesystem::path& process) {
  std::error_code error;
  return std::filesystem::read_symlink(process / "ns/net", error).string();
}

bool is_other_engine(const std::filesystem::path& process, const std::string& network) {
  const std::string id = process.filename();
  if (id == "self" || id == "thread-self" || id == std::to_string(::getpid())) return false;
  const std::string name = trimmed(read_text(process / "comm"));
  return (name == "dockerd" || name == "skeind") && network_of(process) == network;
}

bool is_engine_running() {
  const std::string network = network_of("/proc/self");
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc", error})
    if (is_other_engine(entry.path(), network)) return true;
  return static_cast<bool>(error);
}

}  // namespace

bool remove_abandoned_bridge(const std::string& name) {
  auto own = mesh::Links::open();
  const auto links = own ? own->links() : own.refusal();
  if (!links || !links->contains(name) || links->at(name).kind != "bridge") return false;
  const bool is_used =
      std::any_of(links->begin(), links->end(), [&](const auto& entry) { return entry.second.master == name; });
  if (is_used || is_engine_running() || !own->remove(name)) return false;
  spdlog::info("networks: removed bridge of an engine that does not run any more interface={}", name);
  return true;
}

}  // namespace skein
