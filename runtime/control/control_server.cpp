#include "runtime/control/control_server.h"

#include <sys/stat.h>

#include <utility>

#include "runtime/control/control_calls.h"
#include "runtime/control/control_listener.h"
#include "runtime/control/control_service.h"
#include "runtime/control/principals.h"
#include "runtime/http/listener.h"
#include "runtime/http/peer.h"
#include "runtime/http/server.h"
#include "runtime/system/work_pool.h"

namespace skein {

struct ControlServer::State {
  explicit State(Options its_options)
      : options{std::move(its_options)},
        service{{options.gateway, options.node, options.networks, options.containers, options.rng, principals,
                 options.audit, options.checks, options.on_answer, options.find_in_registry, options.images}} {}

  void admit(int fd, const Peer& peer) {
    UniqueFd client{fd};
    owner.call([&] {
      if (!is_stopped) calls.admit(client.release(), {peer.principal, peer.acting_as});
    });
  }

  const Options options;
  Principals principals;
  ControlService service;
  ControlCalls calls{service, principals};
  bool is_stopped = false;
  WorkPool owner{1};  // of `calls` and `is_stopped`
  std::unique_ptr<ControlListener> listener;
};

ControlServer::ControlServer(std::unique_ptr<State> state) : state_{std::move(state)} {}

Result<std::unique_ptr<ControlServer>> ControlServer::start(Options options) {
  auto state = std::make_unique<State>(std::move(options));
  State& s = *state;
  auto listener =
      ControlListener::open({.path = s.options.path,
                             .grpc = [&s](int fd) { s.admit(fd, peer_of(fd)); },
                             .http = [&s](int fd) { s.options.http.serve(fd); },
                             .refuse = [&s](int fd, const std::string& why) { s.options.http.refuse(fd, why); }});
  if (!listener) return listener.refusal();
  s.listener = std::move(*listener);
  if (s.options.group) {
    if (Result<void> given = give_to_group(s.options.path, *s.options.group); !given) return given.refusal();
    ::chmod(s.options.path.c_str(), 0660);
  }
  return std::unique_ptr<ControlServer>{new ControlServer{std::move(state)}};
}

void ControlServer::serve_calls(int fd, const Peer& peer) { state_->admit(fd, peer); }

void ControlServer::stop() {
  State& s = *state_;
  s.listener->stop();
  s.service.end_streams();
  s.owner.call([&s] { s.is_stopped = true; });
  s.calls.stop();
}

ControlServer::~ControlServer() { stop(); }

}  // namespace skein
