// ApiContext: what every action of the engine API works with, and the few things they all do with it.
//
// Nothing here is owned; all of it outlives the EngineApi. Threads: any at once.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "actors/ports/gateway.h"
#include "events/base/rng.h"
#include "runtime/api/access_checks.h"
#include "runtime/api/node_control.h"
#include "runtime/api/streams/node_notices.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"
#include "runtime/containers/local_networks.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/http/message.h"
#include "runtime/http/router.h"
#include "runtime/images/image_store.h"

namespace skein {

struct ApiContext {
  ImageStore& images;
  const ContainerDirectory& containers;
  LiveContainers& live;
  Volumes& volumes;
  StandaloneContainers& standalone;
  ClaimRegistry& claims;
  LocalNetworks& networks;
  NodeControl& node;
  std::function<std::shared_ptr<Gateway>()> gateway;  // nullptr while this node is not a manager
  const Clock& clock;
  Rng& rng;
  mutable NodeNotices notices{};  // of what happens to containers, volumes and images of this node
  AccessChecks checks{};

  void notify(Notice notice) const { notices.notify(std::move(notice)); }
  // In `docker events`, now.
  void notify(const ContainerRecord& container, std::string action, std::map<std::string, std::string> more = {}) const;
  void tell_image(const std::string& id, const std::string& name, const char* action) const;

  std::string random_id() const;  // a new command id, a join token's secret
};

// The cluster, at least as new as anything that anybody was told before this request; or why it cannot be asked (503,
// with Docker's exact texts). Once a request.
Result<std::shared_ptr<Gateway>> manager_of(const ApiContext& context);
// The same for a request that only submits a command, which the leader decides: it needs no read barrier.
Result<std::shared_ptr<Gateway>> manager_for_command(const ApiContext& context);

// Finds a container and, if it is a standalone one, takes its turn.
Result<ContainerTurn> container_in_turn(const ApiContext& context, const std::string& typed);

Caller caller_of(const Request& request);
// "alpine" as "alpine:latest", as images are named in lists.
std::string shown_reference(const std::string& typed);

// Submits with a command id and the caller's identity. A refusal gets the words gRPC puts before it, as scripts that
// were written for Docker see them: "rpc error: code = NotFound desc = ...".
Result<Outcome> submit(const ApiContext& context, Gateway& gateway, Command command, const Request& request);
Refusal as_rpc_error(Errc code, const std::string& text);

// Runs `look` against the live View and gives back what it returned.
template <class Look>
auto read(Gateway& gateway, const Look& look) {
  using Seen = std::invoke_result_t<const Look&, const View&>;
  std::optional<Seen> seen;
  gateway.read([&](const View& view) { seen.emplace(look(view)); });
  CHECK(seen.has_value(), "Gateway::read returned without reading");
  return std::move(*seen);
}

// The JSON object of a request's body.
Result<nlohmann::json> body_json(const Request& request);
// The `version` query of an update: the revision the caller read.
Result<std::uint64_t> revision_of(const Request& request);

}  // namespace skein
