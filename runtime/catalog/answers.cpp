#include "runtime/catalog/answers.h"

#include <algorithm>
#include <array>
#include <optional>
#include <ranges>
#include <string_view>

#include "events/base/text.h"
#include "runtime/catalog/answer_parts.h"
#include "runtime/catalog/catalog_json.h"

namespace skein::catalog {
namespace {

constexpr const char* kReadOnly =
    "Access is restricted: this catalog is read-only. Containers with published ports are listed automatically; "
    "their variables or labels SERVICE_NAME and SERVICE_TAGS set the name and the tags.\n";
constexpr const char* kNoKeys = "";  // there is no key-value store, so no key exists

struct Endpoint {
  std::string_view path;  // below /v1/
  CatalogAnswer (*answer)(const Asked&);
  std::string_view missing = {};  // the error if no name follows the path; empty: the path needs no name
};
constexpr std::array kEndpoints{
    Endpoint{"catalog/datacenters", datacenters},
    Endpoint{"catalog/services", services},
    Endpoint{"catalog/service", service_instances, "Missing service name"},
    Endpoint{"catalog/nodes", nodes},
    Endpoint{"catalog/node", node_with_services, "Missing node name"},
    Endpoint{"catalog/node-services", node_with_service_list, "Missing node name"},
    Endpoint{"catalog/connect", nothing, "Missing service name"},
    Endpoint{"health/connect", nothing, "Missing service name"},
    Endpoint{"health/service", health_of_service, "Missing service name"},
    Endpoint{"health/node", health_of_node, "Missing node name"},
    Endpoint{"health/checks", checks_of_service, "Missing service name"},
    Endpoint{"health/state", checks_in_state, "Missing check state"},
    Endpoint{"agent/self", agent_self},
    Endpoint{"agent/services", agent_services},
    Endpoint{"agent/service", agent_service, "Missing service ID"},
    Endpoint{"agent/checks", agent_checks},
    Endpoint{"agent/health/service/id", agent_health_by_id, "Missing service ID"},
    Endpoint{"agent/health/service/name", agent_health_by_name, "Missing service name"},
    Endpoint{"agent/members", agent_members},
    Endpoint{"status/leader", leader},
    Endpoint{"status/peers", peers},
    Endpoint{"coordinate/nodes", nothing},
    Endpoint{"session/list", nothing},
    Endpoint{"event/list", nothing},
    Endpoint{"query", nothing},
};

// The paths below /v1/ at which Consul accepts writes.
constexpr std::array<std::string_view, 11> kWrites{"catalog/register",
                                                   "catalog/deregister",
                                                   "agent/service/",
                                                   "agent/check/",
                                                   "agent/maintenance",
                                                   "session/",
                                                   "txn",
                                                   "event/",
                                                   "acl/",
                                                   "operator/",
                                                   "config"};

bool is_read(const std::string& method) { return method == "GET" || method == "HEAD"; }

CatalogAnswer not_allowed(const std::string& method) {
  CatalogAnswer out = text_answer(405, "method " + method + " not allowed");
  out.allow = "OPTIONS,GET";
  return out;
}

// Checks the parameters that all endpoints share. nullopt: they are valid.
std::optional<CatalogAnswer> refuse_parameters(const Asked& asked) {
  const Query& query = asked.query();
  if (query.has("stale") && query.has("consistent"))
    return text_answer(400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
  if (const std::string dc = query.get("dc"); !dc.empty() && dc != kDatacenter)
    return text_answer(500, "No path to datacenter");
  for (const char* enterprise : {"ns", "partition", "peer", "sg"})
    if (const std::string value = query.get(enterprise); !value.empty() && value != "default")
      return text_answer(400,
                         std::string{"Invalid query parameter: \""} + enterprise + "\": only \"default\" is supported");
  return std::nullopt;
}

CatalogAnswer read(const Asked& asked, const Endpoint& endpoint) {
  if (std::optional<CatalogAnswer> refused = refuse_parameters(asked)) return std::move(*refused);
  const bool needs_leader = endpoint.answer != datacenters && endpoint.answer != leader && endpoint.answer != peers;
  const bool is_late = asked.query().has("consistent") && asked.own.silent_ms > 0;
  if (needs_leader && (!asked.state.is_known() || is_late)) return text_answer(500, "No cluster leader");
  return endpoint.answer(asked);
}

CatalogAnswer answer_keys(const Asked& asked) {
  if (!is_read(asked.request.method)) return text_answer(403, kReadOnly);
  if (asked.query().has("keys") && asked.name.empty()) return json_answer(asked, nlohmann::json::array(), kEverything);
  CatalogAnswer out = text_answer(404, kNoKeys);
  out.can_wait = true;
  return out;
}

}  // namespace

CatalogAnswer answer(const CatalogState& state, const Request& request, const OwnFacts& own) {
  const std::vector<std::string>& segments = request.target.segments;
  if (segments.empty() || segments.front() == "ui")
    return text_answer(200,
                       "Skein's catalog of published ports: read /v1/catalog/services, or use a client for Consul.\n");
  const std::string path = join_text(segments | std::views::drop(1), "/");
  Asked asked{state, request, own};
  if (segments.front() == "v1" && (path == "kv" || path.starts_with("kv/"))) {
    asked.name = join_text(segments | std::views::drop(2), "/");
    return answer_keys(asked);
  }
  const bool is_write = segments.front() == "v1" && !is_read(request.method) && request.method != "OPTIONS" &&
                        std::ranges::any_of(kWrites, [&](std::string_view prefix) { return path.starts_with(prefix); });
  if (is_write) return text_answer(403, kReadOnly);
  for (const Endpoint& endpoint : kEndpoints) {
    const bool named = path.starts_with(std::string{endpoint.path} + "/");
    if (segments.front() != "v1" || (path != endpoint.path && !(named && !endpoint.missing.empty()))) continue;
    if (request.method == "OPTIONS") return text_answer(200, "");
    if (!is_read(request.method)) return not_allowed(request.method);
    if (!named && !endpoint.missing.empty()) return text_answer(400, std::string{endpoint.missing});
    if (named) asked.name = path.substr(endpoint.path.size() + 1);
    return read(asked, endpoint);
  }
  return text_answer(404, "Invalid URL path: not a recognized HTTP API endpoint");
}

}  // namespace skein::catalog
