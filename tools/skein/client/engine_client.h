// EngineClient: the calls of the engine API over the daemon's control socket, which speaks HTTP too (docs/dev/design/
// skein-cli.md): images, containers, volumes, events, and everything else that has no message in control.proto.
//
// It also talks to a dockerd (`to_docker`), in a version of the API that both know.
//
// A refused call is a Refusal with the daemon's text; nobody there: unavailable, as ControlClient says it. One call at
// a time. Streams block until they end, or until `take` returns false.
#pragma once
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/api/json/json_out.h"

namespace skein::cli {

class EngineClient {
 public:
  // `host`: "unix://PATH", already checked by ControlClient.
  explicit EngineClient(std::string host);
  // invalid: not "unix://PATH"; unavailable: nobody answers there.
  static Result<EngineClient> to_docker(const std::string& host);

  struct Call {
    std::string method = "GET";
    std::string path;  // "/images/json?all=1", without a version
    std::string body{};
    std::istream* upload = nullptr;  // instead of a body
    std::string content_type = "application/json";
    std::string registry_auth{};  // X-Registry-Auth; secret
    bool as_reader = false;       // without the values that may be passwords, if the cluster hides them
    // Not 0: `take` gets all bytes that have arrived at once, up to about this many, instead of each chunk alone.
    std::size_t gathered_bytes = 0;
  };
  using Take = std::function<bool(std::string_view bytes)>;

  const std::string& socket() const { return socket_; }                 // its path
  void set_reason(std::string reason) { reason_ = std::move(reason); }  // of the calls from now on; one line

  Result<void> stream(const Call& call, const Take& take);
  // Whole lines, each a JSON object.
  Result<void> lines(const Call& call, const std::function<bool(const Json& line)>& take);
  Result<Json> ask(const Call& call);                                     // null: an empty answer
  Result<std::string> header(const Call& call, const std::string& name);  // of the answer, which has no body
  Result<Json> get(const std::string& path) { return ask({.path = path}); }
  Result<Json> post(const std::string& path, const Json& body = Json::object()) {
    return ask({.method = "POST", .path = path, .body = dump(body)});
  }
  // Takes the connection over for raw bytes both ways, after an upgrade (exec, attach). `early`: what came with it.
  Result<UniqueFd> upgrade(const std::string& path, const Json& body, std::string& early);

 private:
  // `look`: at the curl handle, once the call has succeeded.
  Result<void> perform(const Call& call, const Take& take, const std::function<void(void*)>& look);
  EngineClient(std::string host, std::string version, const char* daemon);
  Refusal nobody() const;
  std::string host_, socket_;
  std::string version_;  // before each path: "/v1.47"; empty: the daemon's own
  const char* daemon_;   // for messages: "skeind"
  std::string reason_;
};

}  // namespace skein::cli
