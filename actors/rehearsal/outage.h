// What the rehearsal of a failure takes and gives (outage_rehearsal.h). Plain data.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::outage {

using NodeIds = std::set<std::string>;

// What the log does not say.
struct Facts {
  struct Holder {
    std::string node_id;
    bool from_registry = false;
  };
  NodeIds unreachable;                                               // managers
  std::optional<std::map<std::string, std::vector<Holder>>> images;  // by name or id; nullopt: no node was asked
  NodeIds silent;                                                    // these did not say which images they have
};

// The worst first.
enum class Kind : unsigned char { majority, data, no_node, image, interruption };

struct Finding {
  Kind kind = Kind::majority;
  bool stays_down = false;  // until the nodes return, or somebody acts
  std::string service;      // name; empty: it is about the cluster
  std::string object;       // the volume or the image
  std::uint64_t tasks = 0;  // that it concerns
  std::string text;         // for people, without the name of the service
};

// What a rehearsal cannot tell. Each topic has the names of the services that it concerns.
enum class Unchecked : unsigned char {
  memory,      // new tasks reserve none
  local_data,  // new tasks have bind mounts, or volumes that no slot owns
  registry,    // new tasks may have to pull their image
  images,      // it is not known which nodes have the image
  jobs,        // a job runs on a failed node
};

struct Report {
  std::vector<std::string> hostnames;  // of the failed nodes, in the order of `failed`
  NodeIds failed;
  std::vector<Finding> findings;  // by kind, then by service
  std::uint64_t moved = 0;        // tasks that start on other nodes
  std::map<Unchecked, std::set<std::string>> unchecked;

  bool stays_down() const { return std::ranges::any_of(findings, &Finding::stays_down); }
};

}  // namespace skein::outage
