// DockerPlugin: a client of one plugin of Docker's: JSON by POST, over a unix socket or TCP.
//
// A call is repeated until the plugin answers, because it may be restarting, and fails after `timeout`. Calls block.
// Threads: any at once; stop() ends the calls in progress, and all later ones fail.
// Errors (fault): "AuthZPlugin.AuthZReq: " and what the plugin, or the way to it, says.
#pragma once
#include <chrono>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>

#include "runtime/plugins/plugin_address.h"
#include "runtime/system/gate.h"

namespace skein {

class DockerPlugin {
 public:
  DockerPlugin(std::string name, PluginAddress address, std::chrono::milliseconds timeout)
      : name_{std::move(name)}, address_{std::move(address)}, timeout_{timeout} {}

  const std::string& name() const { return name_; }
  // Refused: it does not say that it implements `kind`.
  Result<void> activate(const std::string& kind);
  Result<nlohmann::json> call(const std::string& method, const std::string& body);  // `body`: JSON, or nothing
  void stop() { gate_.refuse(); }

 private:
  using Time = std::chrono::steady_clock::time_point;
  Result<std::string> ask(const std::string& method, const std::string& body);

  const std::string name_;
  const PluginAddress address_;
  const std::chrono::milliseconds timeout_;
  Gate gate_;
};

// A member of JSON that a plugin has written. As in Go's decoder, its name may be in any case. null: there is none.
nlohmann::json plugin_member(const nlohmann::json& answer, const std::string& key);
std::string plugin_text(const nlohmann::json& answer, const std::string& key);  // empty: no text
// `manifest`: the answer to Plugin.Activate.
bool plugin_implements(const nlohmann::json& manifest, const std::string& kind);
std::string not_implemented_by(const std::string& plugin, const std::string& kind);  // Docker's message

}  // namespace skein
