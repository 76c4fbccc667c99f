#include "runtime/containers/standalone_spec.h"

#include <utility>

#include "runtime/input/json_text.h"

namespace skein {
namespace {

// Keys of the stored task's service labels.
constexpr const char* kStoredOptions = "host-config";
constexpr const char* kStoredStdinOnce = "stdin-once";

const nlohmann::json& options_or_none(const StandaloneSpec* spec) {
  static const nlohmann::json kNone = nlohmann::json::object();
  return spec != nullptr ? spec->options : kNone;
}

// Moves the options that have fields of their own.
void take_typed_options(StandaloneSpec& spec) {
  nlohmann::json& options = spec.options;
  const nlohmann::json policy = options.value("RestartPolicy", nlohmann::json::object());
  spec.restart = {policy.value("Name", ""), policy.value("MaximumRetryCount", std::int64_t{0})};
  for (const nlohmann::json& link : options.value("Links", nlohmann::json::array()))
    spec.links.push_back(ContainerLink::parse(link.get<std::string>()));
  spec.endpoints = options.value("Endpoints", spec.endpoints);
  spec.interface_names = options.value("InterfaceNames", spec.interface_names);
  for (const char* key : {"RestartPolicy", "Links", "Endpoints", "InterfaceNames"}) options.erase(key);
}

template <class Holder>
void hold_spec(Holder& holder, StandaloneSpec spec) {
  holder.standalone = std::make_shared<const StandaloneSpec>(std::move(spec));
  holder.task = {holder.standalone, &holder.standalone->common};
}

}  // namespace

ContainerLink ContainerLink::parse(const std::string& typed) {
  const std::size_t colon = std::min(typed.find(':'), typed.size());
  const std::string container = typed.substr(0, colon);
  return {container, colon + 1 < typed.size() ? typed.substr(colon + 1) : container, typed};
}

AssignedTask stored_task(const StandaloneSpec& spec) {
  AssignedTask task = spec.common;
  task.set_service_name(spec.name);
  task.set_desired(spec.auto_remove ? TASK_REMOVE : TASK_RUNNING);
  if (spec.stdin_once) task.add_service_labels()->set_key(kStoredStdinOnce);
  nlohmann::json options = spec.options;
  if (!spec.restart.name.empty())
    options["RestartPolicy"] = {{"Name", spec.restart.name}, {"MaximumRetryCount", spec.restart.tries_max}};
  if (!spec.links.empty()) options["Links"] = typed_links(&spec);
  if (!spec.endpoints.empty()) options["Endpoints"] = spec.endpoints;
  if (!spec.interface_names.empty()) options["InterfaceNames"] = spec.interface_names;
  if (options.empty()) return task;
  Label& label = *task.add_service_labels();
  label.set_key(kStoredOptions);
  label.set_value(options.dump());
  return task;
}

StandaloneSpec spec_of_stored(AssignedTask task) {
  StandaloneSpec spec;
  spec.name = task.service_name();
  spec.auto_remove = task.desired() == TASK_REMOVE;
  for (const Label& label : task.service_labels()) {
    if (label.key() == kStoredStdinOnce) spec.stdin_once = true;
    if (label.key() != kStoredOptions) continue;
    if (nlohmann::json options = json_or_null(label.value(), kStoredJson); options.is_object())
      spec.options = std::move(options);
  }
  take_typed_options(spec);
  task.clear_service_name();
  task.clear_desired();
  task.clear_service_labels();
  spec.common = std::move(task);
  return spec;
}

void set_spec(PrepareRequest& request, StandaloneSpec spec) { hold_spec(request, std::move(spec)); }

void set_spec(ContainerRecord& container, StandaloneSpec spec) {
  container.name = spec.name;
  hold_spec(container, std::move(spec));
}

void edit_task(PrepareRequest& request, const std::function<void(AssignedTask&)>& edit) {
  if (request.standalone) {
    StandaloneSpec spec = *request.standalone;
    edit(spec.common);
    return set_spec(request, std::move(spec));
  }
  auto task = std::make_shared<AssignedTask>(*request.task);
  edit(*task);
  request.task = std::move(task);
}

void set_stored_task(ContainerRecord& container, const AssignedTaskPtr& task) {
  if (task->service_id().empty()) return set_spec(container, spec_of_stored(*task));
  container.standalone = nullptr;
  container.task = task;
}

const nlohmann::json& run_options(const ContainerRecord& container) {
  return options_or_none(container.standalone.get());
}

const nlohmann::json& run_options(const PrepareRequest& request) { return options_or_none(request.standalone.get()); }

const std::vector<ContainerLink>& links_of(const StandaloneSpec* spec) {
  static const std::vector<ContainerLink> kNone;
  return spec != nullptr ? spec->links : kNone;
}

nlohmann::json typed_links(const StandaloneSpec* spec) {
  nlohmann::json out;
  for (const ContainerLink& link : links_of(spec)) out.push_back(link.typed);
  return out;
}

std::string network_owner(const AssignedTask& task) {
  for (const TaskNetwork& each : task.networks())
    if (each.network_id().starts_with(kContainerNetwork)) return each.network_id().substr(kContainerNetwork.size());
  return {};
}

bool wants_bridge(const StandaloneSpec& spec) {
  return is_on(spec.common, kBridgeNetwork) ||
         (spec.common.networks().empty() && !spec.options.contains("NetworkMode"));
}

}  // namespace skein
