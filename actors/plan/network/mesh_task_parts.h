// A MeshTask (events/proto/mesh.proto) in two parts: what the tasks of a service have in common, and the rest. The
// leader stores each common part once, and joins the parts when it tells a node of the task. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "actors/plan/network/inline_bytes.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

struct CommonTaskPart {
  std::string service_id;             // empty: a container of one node alone
  std::string name;                   // of the service, or of that container
  std::vector<std::string> names;     // MeshTask.names, without those from the container's id
  std::vector<std::string> networks;  // ids of those on which it has an address
  std::vector<std::string> aliases;   // for each of these, encoded as a TaskNetwork
  bool operator==(const CommonTaskPart&) const = default;
};

// Its slot, its addresses and its container's id. With two IPv4 addresses, it is inline.
using OwnTaskPart = InlineBytes<48>;

CommonTaskPart common_part(const Task& task, const ServiceSpec& spec, const std::string& node_hostname);
CommonTaskPart common_part(const AttachedContainer& container);
OwnTaskPart own_part(const Task& task, const ServiceSpec& spec);
OwnTaskPart own_part(const AttachedContainer& container);

struct MeshTaskParts {
  std::string_view id, node_id;
  const CommonTaskPart& common;
  std::string_view own;
  bool serving = false;
};

// NetworkChanges with only this task.
std::string encoded_task(const MeshTaskParts& task);

}  // namespace skein::plan
