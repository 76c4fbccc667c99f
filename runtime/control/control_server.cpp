#include "runtime/control/control_server.h"

#include <utility>

#include "runtime/control/control_calls.h"
#include "runtime/control/control_listener.h"
#include "runtime/control/control_service.h"
#include "runtime/control/principals.h"
#include "runtime/http/server.h"

namespace skein {

struct ControlServer::State {
  explicit State(Options its_options)
      : options{std::move(its_options)},
        service{{options.gateway, options.node, options.networks, options.containers, options.rng, principals,
                 options.audit, options.checks, options.on_answer, options.find_in_registry}} {}

  const Options options;
  Principals principals;
  ControlService service;
  ControlCalls calls{service, principals};
  std::unique_ptr<ControlListener> listener;
};

ControlServer::ControlServer(std::unique_ptr<State> state) : state_{std::move(state)} {}

Result<std::unique_ptr<ControlServer>> ControlServer::start(Options options) {
  auto state = std::make_unique<State>(std::move(options));
  State& s = *state;
  auto listener =
      ControlListener::open({.path = s.options.path,
                             .grpc = [&s](int fd) { s.calls.admit(fd); },
                             .http = [&s](int fd) { s.options.http.serve(fd); },
                             .refuse = [&s](int fd, const std::string& why) { s.options.http.refuse(fd, why); }});
  if (!listener) return listener.refusal();
  s.listener = std::move(*listener);
  return std::unique_ptr<ControlServer>{new ControlServer{std::move(state)}};
}

void ControlServer::stop() {
  State& s = *state_;
  s.listener->stop();
  s.service.end_streams();
  s.calls.stop();
}

ControlServer::~ControlServer() { stop(); }

}  // namespace skein
