// docker attach: the streams of a container's process, over an upgraded connection or a WebSocket.
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <chrono>
#include <thread>

#include "runtime/api/routes/routes.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/stream_pump.h"
#include "runtime/http/web_socket.h"

namespace skein {
namespace {

// Python's docker module loses what it reads together with the response's header. On a Unix socket, the kernel tells
// whether the client has read the header.
void wait_until_header_is_read(int client) {
  constexpr int kTriesMax = 100;
  int unread = 0;
  for (int tries = 0; tries < kTriesMax && ::ioctl(client, SIOCOUTQ, &unread) == 0 && unread > 0; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

// Sends what the container has written so far, if requested, before the live streams.
void replay_log(const ApiContext& context, const ContainerRecord& container, const StreamPump::Options& wanted,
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
  if (!typed || is_stdin_once(*container.task)) return StreamPump{client, std::move(streams), wanted}.run();
  GoesWithInput going{client};
  return StreamPump{going, std::move(streams), wanted}.run();
}

// The client's next question is for the exit code, or it removes the container's networks.
void wait_until_end_is_known(const ApiContext& context, const ContainerRecord& attached) {
  constexpr int kLooksMax = 400;
  for (int looks = 0; looks < kLooksMax; ++looks) {
    const auto now = context.containers.find(attached.id);
    if (!now || now->restart.waiting || now->restart.count != attached.restart.count) return;
    if (now->finished.ns != 0 && !(is_standalone(*now) && now->prepared)) return;
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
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
                      if (logs) replay_log(context, container, wanted, client);
                    });
  if (is_standalone(*container) && !context.plain.make_ready(*container))
    return upgraded(request, raw, [](Duplex&) {});  // the call that starts it reports why it cannot run
  auto streams = context.live.attach(container->id);
  if (!streams) return streams.refusal();
  if (!query.flag("stdin")) streams->input.reset();
  const auto kept = std::make_shared<ProcessStreams>(std::move(*streams));
  context.tell(*container, "attach");
  return upgraded(request, raw,
                  [&context, container = *container, wanted, kept, logs = query.flag("logs")](Duplex& client) {
                    if (logs) replay_log(context, container, wanted, client);
                    if (run_attached(container, std::move(*kept), wanted, client))
                      wait_until_end_is_known(context, container);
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

ApiRoutes attach_routes() {
  return {
      {{"POST", "/containers/{id}/attach", "container attach", Effect::act, kContainerId}, attach_plainly},
      {{"GET", "/containers/{id}/attach/ws", "container attach", Effect::act, kContainerId}, attach_web_socket},
  };
}

}  // namespace skein
