// The problems of all that is not a service: nodes, managers, volumes, backups, routes and certificates.
//
// Problem.since_ns is 0 where the state does not say it. Pure.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/problems.pb.h"
#include "events/proto/routes.pb.h"
#include "events/proto/tunnel.pb.h"
#include "events/views/view.h"

namespace skein::plan {

struct ProblemObject {
  const char* kind;
  std::string id, name;
};
// A warning. The texts are cut to a bounded length.
Problem new_problem(const char* code, const ProblemObject& object, std::string what, const std::string& why);

// `reported`: what the node has found in itself. It may be any worker, so only known codes are taken.
std::vector<Problem> find_node_problems(const Node& node, const ProblemList& reported);

// What changes without a record.
struct ProblemSurvey {
  std::vector<ManagerSeen> managers;
  VolumeStatusList volumes;
  RouteStatus routes;
  struct Warning {  // of a manager about itself
    std::string node_id, code, why;
  };
  std::vector<Warning> warnings = {};
  PathStatus paths = {};
};
std::vector<Problem> find_surveyed_problems(const View& view, const ProblemSurvey& survey, WallTime now);

}  // namespace skein::plan
