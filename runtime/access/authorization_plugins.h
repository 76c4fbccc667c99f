// AuthorizationPlugins: asks Docker's authorization plugins about each request of the engine API, and about its answer,
// as dockerd does (docs/user/who-did-what.md).
//
// All must allow it, in the order in which they were named; one that fails or does not answer denies. They are asked
// about an answer before the client gets it; of one that is streamed, they see only the head. Errors always pass.
// Threads: any at once. Each request waits for the plugins. stop() denies what is under way and all that follows.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "runtime/http/router.h"
#include "runtime/plugins/docker_plugin.h"
#include "runtime/system/gate.h"
#include "runtime/system/published.h"

namespace skein {

class AuthorizationPlugins {
 public:
  struct Options {
    std::function<void(const Request&, const Refusal&)> on_denied;  // called when a plugin denies; may be empty
    PluginFolders folders = {};
    std::chrono::milliseconds timeout{30'000};  // for one call
  };
  explicit AuthorizationPlugins(Options options) : options_{std::move(options)} {}
  ~AuthorizationPlugins() { stop(); }
  AuthorizationPlugins(const AuthorizationPlugins&) = delete;
  AuthorizationPlugins& operator=(const AuthorizationPlugins&) = delete;

  // Takes the place of those before. Refused: one of them is not there, or authorizes nothing; then nothing changes.
  // Waits so long for plugins that are being started.
  Result<void> load(const std::vector<std::string>& names, std::chrono::milliseconds wait);
  Answer around(Answer inner);  // valid as long as this object
  bool has_any() const { return !plugins_.get()->empty(); }
  void stop();

 private:
  using Plugins = std::vector<std::shared_ptr<DockerPlugin>>;
  Result<std::shared_ptr<DockerPlugin>> start(const std::string& name, std::chrono::milliseconds wait) const;
  Response answer(const Answer& inner, Request& request);
  Response deny(const Request& request, const Refusal& why) const;

  const Options options_;
  Gate gate_;
  Published<Plugins> plugins_{Plugins{}};
};

}  // namespace skein
