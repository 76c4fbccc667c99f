// SwarmParts: what the daemon provides for a node's part in a swarm. References and pointers outlive SwarmNode.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/node_system.h"
#include "actors/ports/entry_proxy.h"
#include "events/base/unique_fd.h"
#include "runtime/api/node_control.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/images/image_store.h"
#include "runtime/proof/log_heads.h"
#include "runtime/wire/wire_server.h"

namespace skein {

class ClaimRegistry;
class NodeActors;

struct SwarmSettings {
  std::string data_root;
  std::string advertise_addr;              // for requests that name none
  std::chrono::seconds restart_grace{15};  // of nodes whose daemon was killed
  HeadSettings heads = {};
  std::string dns_programs = {};  // a folder; see DaemonConfig
};

struct SwarmParts {
  SwarmSettings settings;
  // The machine as it is at the call; any thread.
  std::function<HostFacts()> facts;
  std::function<NodeDescription(const HostFacts&, const std::vector<std::string>& mounted_volumes)> describe;
  CrunExecutor& executor;
  ImageStore& images;
  NodeActors& actors;
  const Clock& clock;
  std::function<std::unique_ptr<Rng>()> make_rng;
  std::function<void(const Refusal&)> give_up;  // the log cannot be trusted or written
  CatalogFeed* catalog = nullptr;
  AccessFeed* access = nullptr;
  OnCertificateRefused on_refused = {};  // may be empty
  EntryProxy* entry = nullptr;
  // A socket to the engine API, for a manager's user. Called on the event loop; empty: such calls are refused.
  std::function<Result<UniqueFd>(const wire::Connect&)> connect = {};
  // Answers a serialised UsageRequest with a serialised NodeUsage, on another thread. Does not block.
  std::function<void(const std::string& request, std::function<void(std::string)> answer)> usage = {};
  ClaimRegistry* claims = nullptr;                                           // null: images do not expire
  std::function<void(const std::string& service_id)> on_output_erased = {};  // any thread; may be empty
  std::function<Result<std::string>()> tunnel_key = {};  // the public one, created on first use; may be empty

  std::string dir() const { return settings.data_root + "/swarm"; }
};

}  // namespace skein
