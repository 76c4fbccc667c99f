// docker exec: more processes inside running containers, by an upgraded connection; and the size of terminals.
#include "events/base/text.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/stream_pump.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

TerminalSize size_of(const JsonReader& from) {
  const nlohmann::json size = json_or_null(from.raw("ConsoleSize"));
  const bool given = size.is_array() && size.size() == 2 && size[0].is_number() && size[1].is_number();
  return given ? TerminalSize{size[0].get<std::uint16_t>(), size[1].get<std::uint16_t>()} : TerminalSize{};
}

Result<Response> create_exec(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "ExecConfig", fault};
  ExecRequest exec{.argv = from.texts("Cmd"),
                   .env = from.texts("Env"),
                   .user = from.text("User"),
                   .working_dir = from.text("WorkingDir"),
                   .detach_keys = from.text("DetachKeys"),
                   .tty = from.flag("Tty"),
                   .privileged = from.flag("Privileged"),
                   .in = from.flag("AttachStdin"),
                   .out = from.flag("AttachStdout"),
                   .err = from.flag("AttachStderr"),
                   .size = size_of(from)};
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto keys = detach_keys(exec.detach_keys, exec.tty); !keys) return keys.refusal();
  const std::string command = "exec_create: " + join_text(exec.argv, " ");
  auto id = context.live.make_exec(request.capture("id"), std::move(exec));
  if (!id) return id.refusal();
  if (const auto container = context.containers.find(request.capture("id")))
    context.notify(*container, command, {{"execID", *id}});
  return json_response(Json{{"Id", *id}}, 201);
}

// In the container's turn, so that no start, pause or removal is half done.
Result<ProcessStreams> start_in_turn(const ApiContext& context, const ExecState& exec, bool attached,
                                     TerminalSize size) {
  const auto turn = container_in_turn(context, exec.container_id);
  return context.live.start_exec(exec.id, attached, size);  // refuses it if the container is gone
}

// `raw`: the client takes what comes as a terminal's, whatever the exec has been made with.
void run_exec(const ApiContext& context, const ExecState& exec, bool raw, TerminalSize size, Duplex& client) {
  const ExecRequest& request = exec.request;
  auto streams = start_in_turn(context, exec, true, size);
  if (!streams) {  // Docker says it in the stream, too
    const std::string text = streams.refusal().text + "\r\n";
    client.write(raw ? text : stream_frame(false, text));
    return;
  }
  auto keys = detach_keys(request.detach_keys, request.tty);
  StreamPump pump{
      client, std::move(*streams), {raw, request.out, request.err && !request.tty, keys ? *keys : std::string{}}};
  if (pump.run()) context.live.wait_exec(exec.id);  // the client's next question is for the exit code
}

Result<Response> start_exec(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "ExecStartOptions", fault};
  const bool detach = from.flag("Detach"), raw = from.flag("Tty");
  TerminalSize size = size_of(from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  auto exec = context.live.exec(request.capture("id"));
  if (!exec) return exec.refusal();
  if (exec->running || exec->exit_code)
    return Refusal{Errc::conflict,
                   "Error: Exec command " + exec->id + (exec->running ? " is already running" : " has already run")};
  if (size.rows == 0) size = exec->request.size;
  if (const auto container = context.containers.find(exec->container_id))
    context.notify(*container, "exec_start: " + join_text(exec->request.argv, " "), {{"execID", exec->id}});
  if (detach) {
    auto started = start_in_turn(context, *exec, false, size);
    if (!started) return started.refusal();
    return plain_response(200);
  }
  return upgraded(request, raw,
                  [&context, exec = *exec, raw, size](Duplex& client) { run_exec(context, exec, raw, size, client); });
}

Result<TerminalSize> asked_size(const Request& request) {
  const auto rows = request.target.query.natural("h");
  if (!rows) return rows.refusal();
  const auto columns = request.target.query.natural("w");
  if (!columns) return columns.refusal();
  return TerminalSize{static_cast<std::uint16_t>(rows->value_or(0)), static_cast<std::uint16_t>(columns->value_or(0))};
}

Result<Response> resize(const Request& request,
                        const std::function<Result<void>(const std::string&, TerminalSize)>& to) {
  const auto size = asked_size(request);
  if (!size) return size.refusal();
  if (auto done = to(request.capture("id"), *size); !done) return done.refusal();
  return plain_response(200);
}

Result<Response> inspect_exec(const ApiContext& context, const Request& request) {
  const auto exec = context.live.exec(request.capture("id"));
  if (!exec) return exec.refusal();
  const ExecRequest& asked = exec->request;
  Json process{{"tty", asked.tty}, {"entrypoint", asked.argv.front()}, {"arguments", Json::array()}};
  for (std::size_t i = 1; i < asked.argv.size(); ++i) process["arguments"].push_back(asked.argv[i]);
  process["privileged"] = asked.privileged;
  put(process, "user", asked.user);
  return json_response(Json{{"ID", exec->id},
                            {"Running", exec->running},
                            {"ExitCode", exec->exit_code ? Json(*exec->exit_code) : Json(nullptr)},
                            {"ProcessConfig", std::move(process)},
                            {"OpenStdin", asked.in},
                            {"OpenStderr", asked.err},
                            {"OpenStdout", asked.out},
                            {"CanRemove", false},
                            {"ContainerID", exec->container_id},
                            {"DetachKeys", asked.detach_keys},
                            {"Pid", exec->pid}});
}

Result<Response> resize_exec(const ApiContext& context, const Request& request) {
  return resize(request, [&](const std::string& id, TerminalSize size) { return context.live.resize_exec(id, size); });
}

Result<Response> resize_container(const ApiContext& context, const Request& request) {
  return resize(request, [&](const std::string& id, TerminalSize size) { return context.live.resize(id, size); });
}

}  // namespace

ApiHandlers exec_handlers() {
  return {
      {{"POST", "/containers/{id}/exec", "container exec", Effect::step, kContainerId, Body::json}, create_exec},
      {{"POST", "/exec/{id}/start", "container exec", Effect::act, kExecId, Body::json}, start_exec},
      {{"GET", "/exec/{id}/json", "exec inspect", Effect::read, kExecId}, inspect_exec},
      {{"POST", "/exec/{id}/resize", "container exec", Effect::step, kExecId}, resize_exec},
      {{"POST", "/containers/{id}/resize", "container attach", Effect::step, kContainerId}, resize_container},
  };
}

}  // namespace skein
