// ControlServer: the daemon's control socket, for the skein CLI and for programs that follow the log.
//
// One unix socket speaks two protocols: gRPC (events/proto/control.proto) and plain HTTP, so that
// `curl --unix-socket control.sock http://x/skein/v2/log?from=1` works too. HTTP clients are given to `http`; give it
// an HttpServer whose routes are the engine API's and the event stream's. Who asks is told by the kernel
// (SO_PEERCRED) for both. Its mode is 0600, or 0660 with a group. Clients of the Engine API reach the gRPC calls by
// control_tunnel.h.
//
// Wiring:
//   HttpServer http{{.rules = {.answer = api.answer(), .headers = api.headers()}}};
//   auto control = ControlServer::start({.path = "/run/skein/control.sock",
//                                        .gateway = [&] { return node.gateway(); },   // nullptr: not a manager
//                                        .node = node_control, .containers = directory, .http = http, .rng = rng});
//   ... (*control)->stop(); then http.stop();
// The options outlive the server. Several threads use `rng` at once, which SystemRng allows.
//
// Bounds: messages to us 8 MiB, 256 calls at once (RESOURCE_EXHAUSTED beyond). stop() ends streams (UNAVAILABLE "the
// daemon is stopping"), waits two seconds for calls, then cancels them. Errors: fault, "control socket <path>: <why>".
// Threads: start and stop from any thread, stop more than once; not from a call.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "runtime/api/access_checks.h"

namespace skein {

class ContainerDirectory;
class Gateway;
class HttpServer;
class ImageStore;
class LocalNetworks;
class LogAudit;
class NodeControl;
class Rng;

class ControlServer {
 public:
  struct Options {
    std::string path;
    std::function<std::shared_ptr<Gateway>()> gateway;
    NodeControl& node;
    const LocalNetworks& networks;
    const ContainerDirectory& containers;
    HttpServer& http;
    Rng& rng;  // makes command ids and names of services that were given none
    std::function<std::shared_ptr<LogAudit>()> audit = {};  // nullptr: not a manager
    AccessChecks checks = {};
    // Hears of every command's end; must not block. May be empty.
    std::function<void(const Caller&, const Command&, const Outcome&)> on_answer = {};
    // See ControlService::Ports.
    std::function<Result<void>(const std::string& reference, const std::string& auth)> find_in_registry = {};
    std::optional<std::string> group = {};  // whose members may use the socket, as for listen_unix()
    ImageStore* images = nullptr;           // see ControlService::Ports
  };
  static Result<std::unique_ptr<ControlServer>> start(Options options);
  ~ControlServer();

  void serve_calls(int fd, const Peer& peer);  // takes over a connection that speaks gRPC
  void stop();

 private:
  struct State;
  explicit ControlServer(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein
