#include "runtime/console/local_console.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "events/base/ids.h"
#include "runtime/api/json/json_out.h"
#include "runtime/http/listener.h"

namespace skein {
namespace {

constexpr int kNoDescriptor = -1;
constexpr std::chrono::milliseconds kNoLimit{-1};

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

void LocalConsole::add_to(Router& router) const {
  router.add(kOperation, [this](const Request& request) -> Result<Response> {
    if (!request.peer.local) return Refusal{Errc::not_found, "page not found"};
    Response response;
    response.stream = [this, user = request.peer](OutStream& asker) { return serve(asker, user); };
    return response;
  });
}

// Whoever has the key acts as the user who asked for it.
Result<void> LocalConsole::serve(OutStream& asker, const Peer& user) const {
  const Result<int> listening = listen_loopback("127.0.0.1", 0);
  if (!listening) return listening.refusal();
  const Result<std::uint16_t> port = port_of(*listening);
  if (!port) return port.refusal();
  const std::string key = random_id(rng_);
  const Answer as_user = [console = console_.answer(), &user](Request& request) {
    request.peer.principal = user.principal;
    request.peer.acting_as = user.acting_as;
    return console(request);
  };
  HttpServer server{guard_(with_key(as_user, key, fmt::format("skein_console_{}", *port)))};
  server.accept_on(*listening);
  const Json told{{"url", fmt::format("http://127.0.0.1:{}/?key={}", *port, key)}};
  if (!asker.write(dump(told) + "\n")) return {};
  while (!asker.gone()) asker.wait(kNoDescriptor, kNoLimit);
  return {};
}

}  // namespace skein
