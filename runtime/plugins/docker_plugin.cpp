#include "runtime/plugins/docker_plugin.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/ascii.h"
#include "runtime/input/json_text.h"
#include "runtime/plugins/plugin_request.h"

namespace skein {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kFirstPluginPause{100}, kPauseMax{2000};
constexpr std::size_t kErrorMax = 1000;  // bytes of an answer that are passed on

// The plugin's own word if it answered with {"Err": ...}.
std::string error_of_plugin(const std::string& answer) {
  const std::string said = plugin_text(json_or_null(answer), "Err");
  return (said.empty() ? answer : said).substr(0, kErrorMax);
}

}  // namespace

nlohmann::json plugin_member(const nlohmann::json& answer, const std::string& key) {
  if (!answer.is_object()) return nullptr;
  for (const auto& [name, value] : answer.items())
    if (lower_case(name) == lower_case(key)) return value;
  return nullptr;
}

std::string plugin_text(const nlohmann::json& answer, const std::string& key) {
  const nlohmann::json member = plugin_member(answer, key);
  return member.is_string() ? member.get<std::string>() : "";
}

bool plugin_implements(const nlohmann::json& manifest, const std::string& kind) {
  const nlohmann::json kinds = plugin_member(manifest, "Implements");
  return kinds.is_array() && std::ranges::find(kinds, nlohmann::json(kind)) != kinds.end();
}

std::string not_implemented_by(const std::string& plugin, const std::string& kind) {
  return "Plugin does not implement the requested driver: plugin=\"" + plugin + "\", requested implementation=\"" +
         kind + "\"";
}

Result<std::string> DockerPlugin::ask(const std::string& method, const std::string& body) {
  const Time deadline = steady_clock::now() + timeout_;
  for (milliseconds pause = kFirstPluginPause;; pause = std::min(pause * 2, kPauseMax)) {
    const auto left = std::chrono::duration_cast<milliseconds>(deadline - steady_clock::now());
    PluginReply reply = post_to_plugin(address_, {method, body, std::max(left, milliseconds{1})}, gate_);
    if (reply.kind == PluginReply::Kind::answered) return std::move(reply.text);
    if (reply.kind == PluginReply::Kind::refused)
      return Refusal{Errc::fault, method + ": " + error_of_plugin(reply.text)};
    if (steady_clock::now() + pause >= deadline || !gate_.wait_for(pause))
      return Refusal{Errc::fault, method + ": " + reply.text};
  }
}

Result<nlohmann::json> DockerPlugin::call(const std::string& method, const std::string& body) {
  const Result<std::string> answer = ask(method, body);
  if (!answer) return answer.refusal();
  nlohmann::json json = json_or_null(*answer);
  if (!json.is_object()) return Refusal{Errc::fault, method + ": the answer is not a JSON object"};
  return json;
}

Result<void> DockerPlugin::activate(const std::string& kind) {
  const Result<nlohmann::json> manifest = call("Plugin.Activate", "");
  if (!manifest) return manifest.refusal();
  if (plugin_implements(*manifest, kind)) return {};
  return Refusal{Errc::fault, not_implemented_by(name_, kind)};
}

}  // namespace skein
