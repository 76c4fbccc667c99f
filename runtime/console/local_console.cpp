#include "runtime/console/local_console.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/ids.h"
#include "events/base/text.h"
#include "runtime/api/api_context.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/stream_pump.h"

namespace skein {
namespace {

constexpr int kConsoleStopCheckMs = 250;

struct ConsoleName {
  std::string key;
  std::string cookie;  // browsers send a cookie to all ports of a host, so its name has the port
};

Result<ConsoleName> console_named_in(const Request& request) {
  if (request.peer.reads_only || request.peer.auditor)
    return Refusal{Errc::forbidden, "a client that may only read cannot open a console; see skeind --console"};
  const Result<nlohmann::json> body = body_json(request);
  if (!body) return body.refusal();
  const auto text = [&body](const char* name) {
    return body->contains(name) && body->at(name).is_string() ? body->at(name).get<std::string>() : "";
  };
  if (request.header("Upgrade").empty() || !is_object_id(text("Key")))
    return invalid("this call is for \"skein console\" of this release");
  return ConsoleName{text("Key"), fmt::format("skein_console_{}", leading_number<std::uint16_t>(text("Port")))};
}

}  // namespace

Answer with_key(Answer answer, const std::string& key, const std::string& cookie) {
  return [answer = std::move(answer), key, cookie](Request& request) {
    if (request.target.query.get("key") == key) {
      Response response = plain_response(303, {}, "text/plain");
      response.headers = {{"Location", "/"},
                          {"Set-Cookie", fmt::format("{}={}; Path=/; HttpOnly; SameSite=Lax", cookie, key)}};
      return response;
    }
    if (request.cookie(cookie) != key)
      return error_response(403, "open the whole address that `skein console` printed: it contains a key");
    const Result<void> seated = request.on_login ? request.on_login() : Result<void>{};
    return seated ? answer(request) : error_response(seated.refusal());
  };
}

void LocalConsole::add_to(Router& router) {
  router.add(kOperations[0], [this](const Request& request) { return open(request); });
  router.add(kOperations[1], [this](const Request& request) { return connect(request); });
}

// Whoever has the key acts as the user who has opened the console.
Result<Response> LocalConsole::open(const Request& request) {
  const Result<ConsoleName> name = console_named_in(request);
  if (!name) return name.refusal();
  const Answer as_user = [console = console_.answer(), user = request.peer](Request& inner) {
    inner.peer.principal = user.principal;
    inner.peer.acting_as = user.acting_as;
    return console(inner);
  };
  const auto server = std::make_shared<HttpServer>(guard_(with_key(as_user, name->key, name->cookie)));
  owner_.call([&] {
    std::erase_if(open_, [](const auto& each) { return each.second.expired(); });
    open_[name->key] = server;
  });
  return upgraded(request, true, [server](Duplex& client) {
    for (pollfd end{client.fd(), POLLIN, 0}; !client.gone() && ::poll(&end, 1, kConsoleStopCheckMs) <= 0;) continue;
    server->stop();
  });
}

Result<Response> LocalConsole::connect(const Request& request) {
  const Result<ConsoleName> name = console_named_in(request);
  if (!name) return name.refusal();
  const std::shared_ptr<HttpServer> server = owner_.call([&] {
    const auto found = open_.find(name->key);
    return found == open_.end() ? nullptr : found->second.lock();
  });
  if (!server) return Refusal{Errc::not_found, "this console is closed"};
  std::array<int, 2> pair{-1, -1};
  const auto streams = std::make_shared<ProcessStreams>();
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) == 0) {
    streams->output.reset(pair[0]);
    streams->input.reset(::fcntl(pair[0], F_DUPFD_CLOEXEC, 0));
    ::fcntl(pair[0], F_SETFL, O_NONBLOCK);
    server->serve_as(pair[1], {.principal = "tcp client", .address = "127.0.0.1"});
  }
  if (!streams->input) return Refusal{Errc::exhausted, "the daemon cannot open another file"};
  return upgraded(request, false, [streams](Duplex& client) {
    if (StreamPump{client, std::move(*streams), {false, true, false, {}}}.run()) client.write(stream_frame(false, {}));
  });
}

}  // namespace skein
