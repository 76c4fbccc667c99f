// Templates: {{.Service.Name}} and its like in env, hostname, mounts, and in secrets and configs made with a template
// driver; expanded on the node that runs the task.
//
// The language is Go's text/template (runtime/template) with SwarmKit's data: .Service.{ID,Name,Labels},
// .Node.{ID,Hostname,Platform.{Architecture,OS}}, .Task.{ID,Name,Slot}; and its functions: join, and in secrets and
// configs secret, config and env. Slot is the node id for a global service. A label that is missing is empty. Pure.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/session.pb.h"

namespace skein {

struct NodeFacts {
  std::string id, hostname, architecture, os;
  // Its address for containers that name "host-gateway": for tasks, and for containers of this node alone. Not for
  // templates.
  std::string task_gateway{}, own_gateway{};
};

// "<service>.<slot>.<task id>", as the container is called.
std::string task_name(const AssignedTask& task);
// What {{secret "x"}} stands for, given "secret" and "x"; nullopt: there is no such function.
using TemplateFunction = std::function<std::optional<Result<std::string>>(const std::string& name, const std::string&)>;

// What the templates of one TaskTemplates may produce and copy together, in bytes.
inline constexpr std::size_t kTemplateWorkMax = std::size_t{16} << 20;       // also of each single template
inline constexpr std::size_t kFileTemplatesWorkMax = std::size_t{64} << 20;  // secrets and configs

// Expands several templates of one task within one limit. `task` and `node` must outlive it. Threads: one.
class TaskTemplates {
 public:
  TaskTemplates(const AssignedTask& task, const NodeFacts& node, std::size_t work_max = kTemplateWorkMax)
      : task_{task}, node_{node}, work_max_{work_max} {}
  Result<std::string> expand(const std::string& text, const TemplateFunction& function = {});
  // Errors are logged, so they quote nothing if `text` is secret, or has read a secret.
  Result<std::string> expand_file(const std::string& text, bool is_secret, const TemplateFunction& function);

 private:
  const AssignedTask& task_;
  const NodeFacts& node_;
  std::size_t work_max_, work_done_ = 0;
  std::shared_ptr<const nlohmann::ordered_json> data_;  // made for the first template
};

// A mount's texts that may hold templates: source, target, and the values of a volume's labels and options.
std::vector<std::string*> templates_of(Mount& mount);
// Would the templates of a service's container be understood? Asked before the service is created, so that its tasks
// need not fail first.
Result<void> check_templates(const ContainerSpec& spec);

}  // namespace skein
