#include "runtime/api/remote/remote_calls.h"

#include <algorithm>
#include <array>

#include "events/base/text_encoding.h"
#include "runtime/api/access_objects.h"
#include "runtime/api/remote/node_request.h"
#include "runtime/api/web_guard.h"
#include "runtime/http/permit.h"
#include "runtime/input/json_text.h"
#include "runtime/system/watcher.h"

namespace skein {
namespace {

constexpr std::size_t kBrokenExecsMax = 1024;
// The id of an exec on another node is the task's id, this mark, and the node's own id. So any manager finds it.
constexpr char kRemoteExecMark = '-';

bool is_exec(const Operation& operation) { return operation.subject.kind == RequestSubject::Kind::exec; }

std::string target_at_node(const Operation& operation, const Request& request, const std::string& id) {
  std::string path{operation.path};
  for (const auto& [name, value] : request.captured) {
    const std::string place = "{" + name + "}";
    path.replace(path.find(place), place.size(), percent_encode(name == "id" ? id : value));
  }
  const std::string& text = request.target.text;
  return (request.version.empty() ? "" : "/v" + request.version) + path +
         text.substr(std::min(text.find('?'), text.size()));
}

void prefix_exec_id(const std::string& task_id, const char* key, Response& response) {
  nlohmann::json json = json_or_null(response.body);
  if (!json.is_object() || !json.contains(key) || !json[key].is_string()) return;
  json[key] = task_id + kRemoteExecMark + json[key].get<std::string>();
  response.body = json.dump() + "\n";
}

}  // namespace

bool reaches_other_nodes(const Operation& operation) {
  constexpr std::array<std::string_view, 8> kActions{"container exec",    "exec inspect",          "container cp",
                                                     "container top",     "container stats",       "container logs",
                                                     "container inspect", "container port-forward"};
  return std::ranges::find(kActions, operation.action) != kActions.end() &&
         operation.path.find("{alias}") == std::string_view::npos;
}

std::optional<Result<TaskContainer>> find_in_cluster(const ApiContext& context, RequestSubject::Kind kind,
                                                     const std::string& typed) {
  const bool of_exec = kind == RequestSubject::Kind::exec;
  const std::size_t mark = typed.find(kRemoteExecMark);
  if (of_exec ? mark == std::string::npos : !may_name_task_container(typed)) return std::nullopt;
  if (!of_exec)
    if (const auto own = context.containers.find(typed); own || own.refusal().code != Errc::not_found)
      return std::nullopt;
  const std::shared_ptr<Gateway> gateway = context.gateway();
  if (!gateway) return std::nullopt;
  const std::string name = of_exec ? std::string{kTaskPrefix} + typed.substr(0, mark) : typed;
  const auto look = [&] { return read(*gateway, [&](const View& view) { return find_task_container(view, name); }); };
  // A barrier would make `docker inspect` of an image wait for a leader.
  if (!typed.starts_with(kTaskPrefix)) return look();
  if (const Result<void> fresh = gateway->barrier(); !fresh) return Result<TaskContainer>{fresh.refusal()};
  return look();
}

AccessObject object_of(const TaskContainer& container) {
  const ServiceSpec& spec = container.spec->spec();
  AccessObject object{"container", container.task->id(), container.name, label_map(spec.task().container().labels())};
  object.labels.merge(label_map(spec.labels()));
  return object;
}

Result<Response> RemoteCalls::answer(const Operation& operation, const Request& request, const Action& action) {
  if (!reaches_other_nodes(operation)) return action(request);
  if (request.peer.forwarded) {
    const Result<void> fits = is_exec(operation) ? check_forwarded_exec(request) : Result<void>{};
    return fits ? action(request) : fits.refusal();
  }
  // Before the search, because the stream may have broken when this node stopped being a manager.
  if (operation.action == "exec inspect" && request.capture("id").find(kRemoteExecMark) != std::string::npos)
    if (Result<void> whole = check_not_broken(request.capture("id")); !whole) return whole.refusal();
  const auto found = find_in_cluster(context_, operation.subject.kind, request.capture("id"));
  if (!found) return action(request);
  if (!*found) return found->refusal();
  const TaskContainer& container = **found;
  // The guard has looked earlier, and may not have found the task yet.
  if (has_rules(operation.effect))
    if (const Result<void> may = permit_of(request).ask_about(object_of(container)); !may) return may.refusal();
  if (is_exec(operation) || !context_.containers.find(container.id())) return forward(operation, request, container);
  Request local = request;
  local.captured["id"] = container.id();
  return action(local);
}

Result<Response> RemoteCalls::forward(const Operation& operation, const Request& request,
                                      const TaskContainer& container) {
  const std::string& typed = request.capture("id");
  const bool inspects_exec = operation.action == "exec inspect";
  if (Result<void> fine = operation.body == Body::json ? check_json_type(request) : Result<void>{}; !fine)
    return fine.refusal();
  auto gateway = manager_for_command(context_);
  if (!gateway) return gateway.refusal();
  const std::string id = is_exec(operation) ? typed.substr(typed.find(kRemoteExecMark) + 1) : container.id();
  Forwarding forwarding{*gateway, container.task->node_id(), container.task->id(),
                        target_at_node(operation, request, id), operation.body};
  if (is_exec(operation)) forwarding.on_broken = [this, typed](const Refusal& why) { note_broken(typed, why); };
  if (operation.action == "container cp" && request.method == "GET")
    forwarding.copied_path = request.target.query.get("path");
  Result<Response> response = forward_to_node(forwarding, request, caller_of(request));
  if (!response) {
    // After a 404, `docker inspect` goes on and shows the task of that name.
    const bool may_mean_task = operation.action == "container inspect" && typed == container.name;
    return may_mean_task ? Refusal{Errc::not_found, response.refusal().text} : response.refusal();
  }
  permit_of(request).note_forwarded();
  if (inspects_exec) prefix_exec_id(container.task->id(), "ID", *response);
  if (operation.path.ends_with("/exec")) prefix_exec_id(container.task->id(), "Id", *response);
  return response;
}

// The manager has applied its rules to the task that it names.
Result<void> RemoteCalls::check_forwarded_exec(const Request& request) const {
  const Result<ExecState> exec = context_.live.exec(request.capture("id"));
  if (!exec) return exec.refusal();
  const auto container = context_.containers.find(exec->container_id);
  if (container && container->task_id == request.header(kTaskHeader)) return {};
  return Refusal{Errc::not_found, "No such exec instance: " + request.capture("id")};
}

// Clients take the end of the stream for the end of the command, and a missing exit code for 0.
Result<void> RemoteCalls::check_not_broken(const std::string& exec) const {
  Result<void> result;
  Watcher::call([&] {
    for (const auto& [id, why] : broken_)
      if (id == exec)
        result = Refusal{why.code, "the output is incomplete, and the command may still run: " + why.text};
  });
  return result;
}

void RemoteCalls::note_broken(const std::string& exec, const Refusal& why) {
  Watcher::call([&] {
    if (broken_.size() == kBrokenExecsMax) broken_.pop_front();
    broken_.emplace_back(exec, why);
  });
}

}  // namespace skein
