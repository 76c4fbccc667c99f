// Plans a revert: the steps that lead from the present state to the specs of a past one (docs/dev/design/revert.md).
//
// Objects are matched by name. A service's networks, secrets and configs are created again if they are missing, also
// outside the scope. Of nodes it changes labels and availability only; it has no steps for anything else, so it cannot
// readmit members, tokens or registry logins. The steps have passed check_steps() unless there are refusals.
// Pure: any thread.
#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "actors/plan/revert/revert_state.h"
#include "events/domain/spec/spec_changes.h"
#include "events/proto/revert.pb.h"

namespace skein::plan {

inline constexpr std::size_t kRevertStepsMax = 10'000;
inline constexpr std::size_t kRevertBytesMax = 16 * 1024 * 1024;  // of all steps

struct RevertOptions {
  bool current_images = false;   // pins no images
  bool current_secrets = false;  // secrets and configs that exist keep their content
  CompareOptions compare = {};
  // Whether two payloads hold the same data; false if one is destroyed. Empty: different digests mean different data.
  std::function<bool(const std::string&, const std::string&)> same_content = {};
  // Whether a node knows another image than `id` under this name. Empty: assume so.
  std::function<bool(const std::string& name, const std::string& id)> name_has_moved = {};
  bool with_data = false;  // no task of the present spec may stay, so no canary comes back
};

// An image that a service has run, and must get again. The planner cannot see whether it is still there.
struct NeededImage {
  std::string service;
  std::string name;          // as the spec has it
  std::string on_nodes;      // the id or the name to ask the nodes for
  std::string in_registry;   // the reference to ask the registry for; empty: no registry has it
  std::string auth_payload;  // the service's present registry login; empty: none
};

struct RevertDraft {
  std::vector<RevertItem> items;  // networks, secrets, configs, services, nodes; each kind by name
  std::vector<RevertStep> steps;  // their commands have no ids
  std::vector<std::string> refusals;
  std::vector<std::string> warnings;
  std::vector<NeededImage> images;
};

RevertDraft plan_revert(const RevertState& past, const RevertState& now, const RevertScope& scope,
                        const RevertOptions& options = {});

ObjectName name_of_part(const RevertPart& part);

}  // namespace skein::plan
