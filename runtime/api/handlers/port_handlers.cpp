// skein port-forward: an upgraded connection to a TCP port inside a container. The client's bytes are raw. Those of the
// container come in frames, and an empty frame ends them, so that the client can tell their end from a failure.
#include <fcntl.h>

#include "events/base/text.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/stream_pump.h"
#include "runtime/containers/processes/port_connection.h"

namespace skein {
namespace {

Result<Response> connect_to_port(const ApiContext& context, const Request& request) {
  const std::string_view typed = request.capture("port");
  const std::uint16_t port = parse_number<std::uint16_t>(typed).value_or(0);
  if (port == 0) return invalid("invalid port \"" + std::string{typed} + "\": expected a number from 1 to 65535");
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  if (!container->running) return Refusal{Errc::conflict, "container " + container->id + " is not running"};
  Result<UniqueFd> socket = connect_in_container(static_cast<pid_t>(container->pid), port);
  if (!socket) return socket.refusal();
  const auto streams = std::make_shared<ProcessStreams>();
  streams->input.reset(::fcntl(socket->get(), F_DUPFD_CLOEXEC, 0));
  streams->output = std::move(*socket);
  if (!streams->input) return Refusal{Errc::exhausted, "the daemon cannot open another file"};
  return upgraded(request, false, [streams](Duplex& client) {
    if (StreamPump{client, std::move(*streams), {false, true, false, {}}}.run()) client.write(stream_frame(false, {}));
  });
}

}  // namespace

ApiHandlers port_handlers() {
  return {{{"POST", "/skein/v1/containers/{id}/ports/{port}", "container port-forward", Effect::act, kContainerId},
           connect_to_port}};
}

}  // namespace skein
