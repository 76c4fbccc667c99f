#include "runtime/access/docker_plugin.h"

#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/ascii.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kFirstPause{100}, kPauseMax{2000};
constexpr std::size_t kAnswerMax = std::size_t{1} << 20;  // bytes
constexpr std::size_t kErrorMax = 1000;                   // bytes of it that are passed on
constexpr long kAnswered = 200;

struct FreePluginCall {
  void operator()(CURL* curl) const { curl_easy_cleanup(curl); }
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};

std::unique_ptr<curl_slist, FreePluginCall> plugin_headers() {
  curl_slist* list = curl_slist_append(nullptr, "Accept: application/vnd.docker.plugins.v1.2+json");
  list = curl_slist_append(list, "Content-Type: application/json");
  return std::unique_ptr<curl_slist, FreePluginCall>{
      curl_slist_append(list, "Expect:")};  // the body goes along at once
}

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

// One request, with a connection of its own: most plugins listen on a unix socket.
struct DockerPlugin::Exchange {
  const DockerPlugin& plugin;
  std::unique_ptr<CURL, FreePluginCall> curl{curl_easy_init()};
  std::string answer = {};

  static std::size_t take(char* bytes, std::size_t size, std::size_t count, void* self) {
    std::string& answer = static_cast<Exchange*>(self)->answer;
    if (answer.size() + size * count > kAnswerMax) return 0;
    answer.append(bytes, size * count);
    return size * count;
  }
  static int watch(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<Exchange*>(self)->plugin.gate_.is_closed() ? 1 : 0;
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(curl.get(), option, value);
  }
  void set_address() {
    const PluginAddress& to = plugin.address_;
    set(CURLOPT_PROXY, "");
    if (!to.socket.empty()) set(CURLOPT_UNIX_SOCKET_PATH, to.socket.c_str());
    if (!to.cert_file.empty()) set(CURLOPT_SSLCERT, to.cert_file.c_str());
    if (!to.key_file.empty()) set(CURLOPT_SSLKEY, to.key_file.c_str());
    if (!to.ca_file.empty()) return set(CURLOPT_CAINFO, to.ca_file.c_str());
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  }
  CURLcode run(const std::string& method, const std::string& body, milliseconds time) {
    const auto headers = plugin_headers();
    const std::string url = plugin.address_.origin + "/" + method;
    set_address();
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(time.count()));
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.c_str());
    set(CURLOPT_WRITEFUNCTION, &Exchange::take);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &Exchange::watch);
    set(CURLOPT_XFERINFODATA, this);
    return curl_easy_perform(curl.get());
  }
  long status() const {
    long status = 0;
    curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
    return status;
  }
};

Result<std::string> DockerPlugin::ask(const std::string& method, const std::string& body) {
  const Time deadline = steady_clock::now() + timeout_;
  for (milliseconds pause = kFirstPause;; pause = std::min(pause * 2, kPauseMax)) {
    Exchange exchange{*this};
    const auto left = std::chrono::duration_cast<milliseconds>(deadline - steady_clock::now());
    const CURLcode code = exchange.run(method, body, std::max(left, milliseconds{1}));
    if (code == CURLE_OK && exchange.status() == kAnswered) return std::move(exchange.answer);
    if (code == CURLE_OK) return Refusal{Errc::fault, method + ": " + error_of_plugin(exchange.answer)};
    if (steady_clock::now() + pause >= deadline || !gate_.wait_for(pause))
      return Refusal{Errc::fault, method + ": " + curl_easy_strerror(code)};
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
  const nlohmann::json kinds = plugin_member(*manifest, "Implements");
  if (kinds.is_array() && std::ranges::find(kinds, nlohmann::json(kind)) != kinds.end()) return {};
  return Refusal{Errc::fault, "Plugin does not implement the requested driver: plugin=\"" + name_ +
                                  "\", requested implementation=\"" + kind + "\""};
}

}  // namespace skein
