// RunOptions: options that `docker run` has and services do not: devices, weights, namespaces of the node,
// privileges.
//
// Stores fields of Docker's HostConfig under Docker's names, checked by the engine API
// (runtime/api/json/containers/run_options_json.h), and translates them into config.json. Each stored field is
// translated here or shown by inspect. They are StandaloneSpec::options.
// Reads devices of the node; otherwise pure. Errors: Docker's texts. Source: moby
// daemon/oci_linux.go, pkg/oci.
#pragma once
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

// Of `--cgroup-parent`; empty: the node's.
std::string cgroup_parent(const nlohmann::json& options);

// Whether what is mounted below the read-only bind at `target` can be written to.
bool is_writable_below(const nlohmann::json& options, const std::string& target);

// Of one `--security-opt`; nullopt: it is another option.
std::optional<bool> no_new_privileges_of(std::string_view option);

// Whether the container has the node's host name: `--uts host`.
bool has_node_name(const nlohmann::json& options);

// All limits of a container that can be changed while it runs, in the format of linux.resources.
nlohmann::json changeable_limits(const StandaloneSpec& spec, bool swap_accounting);
// The controllers ("cpu", "pids") whose limit such a change removes: crun 1.8 cannot write that.
std::vector<std::string> lifted_limits(const StandaloneSpec& spec);

// Adds the options to a complete config.json. `swap_accounting` false: the kernel does not accept a swap limit.
Result<void> apply_run_options(const nlohmann::json& options, bool swap_accounting, nlohmann::json& config);

}  // namespace skein
