// `skein route`, and what `skein why` and `skein doctor` say about routes.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/session.h"

namespace skein::cli {

void add_route_commands(CLI::App& app, Session& session);

struct ExplainedRoute {
  std::string service_id;
  std::vector<std::string> sentences;
};
// The route that gets requests for `typed`, a host with or without a scheme and a path, at the moment of `request`.
Result<ExplainedRoute> explain_route(Session& session, const control::WhyRequest& request);

// None unless this node is a manager that answers.
std::vector<Finding> route_findings(Session& session);

}  // namespace skein::cli
