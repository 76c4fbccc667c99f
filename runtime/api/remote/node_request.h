// Requests of a manager to the engine API of another node. They block. Threads: any at once.
//
// What the node answers is foreign data: its head and its whole bodies are bounded. Errors (unavailable) name the node.
#pragma once
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/http/operation.h"

namespace skein {

// Names the task to whose container the request must refer.
inline constexpr const char* kTaskHeader = "Skein-Task";

// `target`: "/containers/json?all=1". The node has five seconds. Its refusals keep their texts.
Result<nlohmann::json> get_from_node(Gateway& gateway, const std::string& node_id, const std::string& target,
                                     const Caller& caller);

struct Forwarding {
  std::shared_ptr<Gateway> gateway;
  std::string node_id, task_id;
  std::string target;  // in place of the request's
  Body body = Body::none;
  // Called before the client's upgraded connection is closed, if the one to the node has failed. May be empty.
  std::function<void(const Refusal&)> on_broken = {};
  std::optional<std::string> copied_path = {};  // the answer must be an archive of only this (copied_entries.h)
};
// The node's answer, also if that is a refusal. A stream or an upgraded connection stays one.
Result<Response> forward_to_node(const Forwarding& forwarding, const Request& request, const Caller& caller);

}  // namespace skein
