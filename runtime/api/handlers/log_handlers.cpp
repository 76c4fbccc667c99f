#include "runtime/api/handlers/handlers.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/service_logs.h"
#include "runtime/containers/logs/log_message.h"

namespace skein {
namespace {

Result<Response> container_logs(const ApiContext& context, const Request& request) {
  auto question = read_log_question(request.target.query);
  if (!question) return question.refusal();
  auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const LineDress dress{question->timestamps, container->tty,
                        question->details ? details_text(log_details(*container)) : std::string{}};
  Response response;
  response.content_type = log_content_type(request, container->tty);
  response.stream = [&context, id = container->id, dress, query = question->query](OutStream& out) -> Result<void> {
    // A driver that cannot be read back is refused before the first line and keeps its status.
    if (query.follow) out.open();
    bool is_cut = false;
    auto done = context.containers.logs(
        id, query, [&](const LogLine& line) { return out.write(log_frame(line, dress)); },
        [&] { return is_cut = out.gone(); });
    if (is_cut) {  // either the client has left, or it must not take this for the end of the log
      const Refusal why{Errc::unavailable, "the daemon is stopping"};
      if (dress.raw) return why;
      out.write(error_frame(why.text));
    }
    if (done) out.open();
    return done;
  };
  return response;
}

Response scope_logs(const ApiContext& context, const Request& request, const LogScope& scope, bool tty,
                    LogQuestion question) {
  if (request.peer.reads_only && hides_values(context.gateway().get())) question.details = false;  // --log-opt env=
  Response response;
  response.content_type = log_content_type(request, tty);
  response.stream = [&context, scope, tty, question](OutStream& out) {
    return stream_logs(context, scope, tty, question, out);
  };
  return response;
}

Result<Response> service_logs(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto question = read_log_question(request.target.query);
  if (!question) return question.refusal();
  auto service = read(**gateway, [&](const View& view) { return view.find_service(request.capture("id")); });
  if (!service) return service.refusal();
  return scope_logs(context, request, {(*service)->id(), ""}, (*service)->spec().task().container().tty(), *question);
}

Result<Response> task_logs(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto question = read_log_question(request.target.query);
  if (!question) return question.refusal();
  SpecPtr spec;
  auto task = read(**gateway, [&](const View& view) {
    auto found = view.find_task(request.capture("id"));
    if (found) spec = view.spec_of(**found);
    return found;
  });
  if (!task) return task.refusal();
  return scope_logs(context, request, {"", (*task)->id()}, spec && spec->spec().task().container().tty(), *question);
}

}  // namespace

ApiHandlers log_handlers() {
  return {
      {{"GET", "/containers/{id}/logs", "container logs", Effect::disclose, kContainerId}, container_logs},
      {{"GET", "/services/{id}/logs", "service logs", Effect::disclose, kServiceId}, service_logs},
      {{"GET", "/tasks/{id}/logs", "service logs", Effect::disclose, kTaskId}, task_logs},
  };
}

}  // namespace skein
