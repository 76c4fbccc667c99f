#include "runtime/access/authorization_plugins.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/access/peeked_body.h"
#include "runtime/access/plugin_exchange.h"

namespace skein {
namespace {

constexpr const char* kAuthorizes = "authz";
constexpr std::chrono::milliseconds kLookAgain{200};

Result<void> ask(DockerPlugin& plugin, const char* method, const std::string& told) {
  const Result<nlohmann::json> answer = plugin.call(method, told);
  if (!answer) return Refusal{Errc::fault, "plugin " + plugin.name() + " failed with error: " + answer.refusal().text};
  const nlohmann::json allowed = plugin_member(*answer, "Allow");
  if (allowed.is_boolean() && allowed.get<bool>()) return {};
  return Refusal{Errc::forbidden,
                 "authorization denied by plugin " + plugin.name() + ": " + plugin_text(*answer, "Msg")};
}

template <class Plugins>
Result<void> ask_all(const Plugins& plugins, const char* method, const nlohmann::json& told) {
  const std::string text = told.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  for (const auto& plugin : plugins)
    if (Result<void> allowed = ask(*plugin, method, text); !allowed) return allowed;
  return {};
}

// What is streamed may still read the request's body.
void keep_body(const std::shared_ptr<PeekedBody>& body, Response& response) {
  if (!response.stream) return;
  response.stream = [body, stream = std::move(response.stream)](OutStream& out) { return stream(out); };
}

}  // namespace

Result<std::shared_ptr<DockerPlugin>> AuthorizationPlugins::start(const std::string& name,
                                                                  std::chrono::milliseconds wait) const {
  const auto deadline = std::chrono::steady_clock::now() + wait;
  Result<PluginAddress> address = find_plugin(name, options_.folders);
  while (!address && address.refusal().code == Errc::not_found && std::chrono::steady_clock::now() < deadline) {
    if (!gate_.wait_for(kLookAgain)) break;
    address = find_plugin(name, options_.folders);
  }
  if (!address) return address.refusal();
  auto plugin = std::make_shared<DockerPlugin>(name, *std::move(address), options_.timeout);
  if (Result<void> active = plugin->activate(kAuthorizes); !active) return active.refusal();
  return plugin;
}

Result<void> AuthorizationPlugins::load(const std::vector<std::string>& names, std::chrono::milliseconds wait) {
  auto plugins = std::make_shared<Plugins>();
  for (const std::string& name : names) {
    if (std::ranges::any_of(*plugins, [&](const auto& each) { return each->name() == name; })) continue;
    Result<std::shared_ptr<DockerPlugin>> plugin = start(name, wait);
    if (!plugin) return Refusal{Errc::invalid, "authorization plugin " + name + ": " + plugin.refusal().text};
    plugins->push_back(*std::move(plugin));
  }
  plugins_.set_shared(std::move(plugins));
  return {};
}

void AuthorizationPlugins::stop() {
  gate_.refuse();
  const std::shared_ptr<const Plugins> plugins = plugins_.get();
  for (const auto& plugin : *plugins) plugin->stop();
}

Response AuthorizationPlugins::deny(const Request& request, const Refusal& why) const {
  if (options_.on_denied) options_.on_denied(request, why);
  return error_response(why);
}

Response AuthorizationPlugins::answer(const Answer& inner, Request& request) {
  const std::shared_ptr<const Plugins> plugins = plugins_.get();
  if (plugins->empty()) return inner(request);
  const auto body = std::make_shared<PeekedBody>(request.body);
  request.body = body.get();
  const bool is_json = says_json(request.header("Content-Type"));
  const Result<std::string> shown = has_credentials(request) ? std::string{} : body->json(is_json, kToldBodyMax);
  if (!shown) return deny(request, shown.refusal());
  nlohmann::json told = told_of(request, *shown);
  if (const Result<void> allowed = ask_all(*plugins, "AuthZPlugin.AuthZReq", told); !allowed)
    return deny(request, allowed.refusal());
  Response response = inner(request);
  keep_body(body, response);
  add_answer(response, told);
  const Result<void> allowed = ask_all(*plugins, "AuthZPlugin.AuthZRes", told);
  return allowed || response.status >= 400 ? std::move(response) : deny(request, allowed.refusal());
}

Answer AuthorizationPlugins::around(Answer inner) {
  return [this, inner = std::move(inner)](Request& request) { return answer(inner, request); };
}

}  // namespace skein
