// docker attach: the streams of a container's process, over an upgraded connection or a WebSocket.
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <sys/epoll.h>
#include <chrono>

#include "runtime/api/handlers/container_commands.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/stream_pump.h"
#include "runtime/http/web_socket.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kHeaderReadTime{100};
constexpr std::chrono::seconds kEndTime{2};

// Python's docker module loses what it reads together with the response's header. On a Unix socket, the kernel tells
// whether the client has read the header; while it reports the reading, it still counts one byte.
void wait_until_header_is_read(int client) {
  const auto deadline = std::chrono::steady_clock::now() + kHeaderReadTime;
  const UniqueFd events{::epoll_create1(EPOLL_CLOEXEC)};
  epoll_event read{.events = EPOLLOUT | EPOLLET, .data = {}};  // reported whenever the client has taken data
  if (::epoll_ctl(events.get(), EPOLL_CTL_ADD, client, &read) != 0) return;
  for (int unread = 0; ::ioctl(client, SIOCOUTQ, &unread) == 0 && unread > 1;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || ::epoll_wait(events.get(), &read, 1, static_cast<int>(left.count())) <= 0) return;
  }
}

// Sends what the container has written so far, if requested, before the live streams.
void replay_output(const ApiContext& context, const ContainerRecord& container, const StreamPump::Options& wanted,
                   Duplex& client) {
  LogQuery query;
  query.out = wanted.out, query.err = wanted.err;
  wait_until_header_is_read(client.fd());
  (void)context.containers.logs(
      container.id, query,
      [&](const LogLine& line) {
        return client.write(wanted.tty ? line.text : stream_frame(line.error_stream, line.text));
      },
      [&] { return client.gone(); });
}

// Ends the connection with the client's input. The container's input stays open for the next client.
class GoesWithInput final : public Duplex {
 public:
  explicit GoesWithInput(Duplex& client) : client_{client} {}
  Result<std::size_t> read(char* into, std::size_t size_max) override {
    auto count = client_.read(into, size_max);
    if (count && *count == 0 && !more()) return Refusal{Errc::unavailable, "the client's input has ended"};
    return count;
  }
  bool more() const override { return client_.more(); }
  bool write(std::string_view bytes) override { return client_.write(bytes); }
  bool gone() override { return client_.gone(); }
  int fd() const override { return client_.fd(); }
  bool early() const override { return client_.early(); }

 private:
  Duplex& client_;
};

// Returns whether the container's streams have ended; otherwise the client has gone.
bool run_attached(const ContainerRecord& container, ProcessStreams streams, const StreamPump::Options& wanted,
                  Duplex& client) {
  const bool typed = static_cast<bool>(streams.input);
  if (!typed || (container.standalone && container.standalone->stdin_once))
    return StreamPump{client, std::move(streams), wanted}.run();
  GoesWithInput going{client};
  return StreamPump{going, std::move(streams), wanted}.run();
}

// `raw`: both streams as one, without frames, as for a terminal.
Result<Response> attach(const ApiContext& context, const Request& request, bool raw) {
  if (request.target.query.flag("logs"))
    if (auto may = permit_of(request).ask_also("container logs"); !may) return may.refusal();
  auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const Query& query = request.target.query;
  auto keys = detach_keys(query.get("detachKeys"), container->tty);
  if (!keys) return keys.refusal();
  raw = raw || container->tty;
  StreamPump::Options wanted{raw, query.flag("stdout"), query.flag("stderr"), *keys};
  if (!query.flag("stream"))
    return upgraded(request, raw,
                    [&context, container = *container, wanted, logs = query.flag("logs")](Duplex& client) {
                      if (logs) replay_output(context, container, wanted, client);
                    });
  if (is_standalone(*container) && !context.standalone.run(*container, {ContainerCommand::Kind::prepare}))
    return upgraded(request, raw, [](Duplex&) {});  // the call that starts it reports why it cannot run
  // After the streams, the client asks for the exit code or removes the container's networks, so the end must be known.
  const auto end = std::make_shared<const PendingCommand>(context, *container,
                                                          ContainerCommand{ContainerCommand::Kind::wait_no_processes});
  auto streams = context.live.attach(container->id);
  if (!streams) return streams.refusal();
  if (!query.flag("stdin")) streams->input.reset();
  const auto kept = std::make_shared<ProcessStreams>(std::move(*streams));
  context.notify(*container, "attach");
  return upgraded(request, raw,
                  [&context, container = *container, wanted, kept, end, logs = query.flag("logs")](Duplex& client) {
                    if (logs) replay_output(context, container, wanted, client);
                    if (run_attached(container, std::move(*kept), wanted, client)) end->wait_for(kEndTime);
                  });
}

Result<Response> attach_web_socket(const ApiContext& context, const Request& request) {
  auto opened = accept_web_socket(request);
  if (!opened) return opened;
  auto attached = attach(context, request, true);
  if (!attached) return attached;
  opened->upgrade = [run = std::move(attached->upgrade)](Duplex& client) {
    WebSocketStream stream{client};
    run(stream);
  };
  return opened;
}

Result<Response> attach_plainly(const ApiContext& context, const Request& request) {
  return attach(context, request, false);
}

}  // namespace

ApiHandlers attach_handlers() {
  return {
      {{"POST", "/containers/{id}/attach", "container attach", Effect::act, kContainerId}, attach_plainly},
      {{"GET", "/containers/{id}/attach/ws", "container attach", Effect::act, kContainerId}, attach_web_socket},
  };
}

}  // namespace skein
