// Metrics: this node's numbers in Prometheus' text format, under swarmkit's names (prefix swarm_).
//
// Read from the live View and the kernel when asked for. Any thread.
#pragma once
#include <memory>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/http/router.h"

namespace skein {

class UsageSampler;
namespace entry {
class RequestLog;
}

inline constexpr Operation kMetricsOperation{"GET", "/metrics", "metrics", Effect::quiet};

std::string metrics_text(Gateway* gateway);  // nullptr: not in a swarm
// GET /metrics; 404 for anything else.
Response answer_metrics(Request& request, Gateway* gateway, UsageSampler& sampler, entry::RequestLog& requests);

}  // namespace skein
