#include "tools/skein/flags/credentials.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "events/base/files.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/images/reference.h"
#include "runtime/input/json_text.h"
#include "tools/skein/client/subprocess.h"

namespace skein::cli {
namespace {

constexpr const char* kHub = "https://index.docker.io/v1/";

std::string config_path(const Terminal& console) {
  const std::string given = console.environment("DOCKER_CONFIG");
  return (given.empty() ? console.environment("HOME") + "/.docker" : given) + "/config.json";
}

Json read_config(const Terminal& console) {
  std::ifstream file{config_path(console)};
  auto config = Json::parse(file, nullptr, false);
  return config.is_object() ? std::move(config) : Json::object();
}

Result<void> write_config(const Terminal& console, const Json& config) {
  const std::string path = config_path(console);
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path{path}.parent_path(), error);
  const Result<void> written = replace_file(path, config.dump(1, '\t') + "\n");
  return written ? written : Refusal{Errc::fault, "Error saving credentials: " + written.refusal().text};
}

struct Login {
  std::string user, password, identity_token;
};

Login from_file(const Json& config, const std::string& registry) {
  const Json entry = config.value("auths", Json::object()).value(registry, Json::object());
  const auto pair = from_base64(entry.value("auth", std::string{})).value_or("");
  const auto colon = pair.find(':');
  if (colon == std::string::npos) return {{}, {}, entry.value("identitytoken", std::string{})};
  return {pair.substr(0, colon), pair.substr(colon + 1), entry.value("identitytoken", std::string{})};
}

// docker-credential-NAME get: the registry on its input, JSON on its output.
Login from_helper(const std::string& helper, const std::string& registry) {
  const auto is_plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_'; };
  if (!std::all_of(helper.begin(), helper.end(), is_plain)) return {};
  constexpr std::chrono::hours kLimit{24};  // it may ask the user for a pass phrase
  const Result<Ended> ended =
      run(Subprocess{.words = {"docker-credential-" + helper, "get"}, .input = registry, .limit = kLimit});
  const Json answer = ordered_json_or_null(ended ? ended->out : "");
  if (!answer.is_object()) return {};
  Login login{answer.value("Username", std::string{}), answer.value("Secret", std::string{}), {}};
  if (login.user == "<token>") return {{}, {}, login.password};
  return login;
}

std::string url_safe(std::string text) {
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

}  // namespace

std::string registry_of(const std::string& image) {
  const auto reference = images::parse_reference(image);
  if (!reference || reference->domain == "docker.io") return kHub;
  return reference->domain;
}

std::string full_reference(const std::string& name) {
  const auto reference = images::parse_reference(name);
  return reference ? reference->text() : name;
}

std::string registry_auth_for(const Terminal& console, const std::string& image) {
  const std::string registry = registry_of(image);
  const Json config = read_config(console);
  const std::string helper =
      config.value("credHelpers", Json::object()).value(registry, config.value("credsStore", std::string{}));
  const Login login = helper.empty() ? from_file(config, registry) : from_helper(helper, registry);
  if (login.user.empty() && login.identity_token.empty()) return {};
  Json out{{"username", login.user}, {"password", login.password}, {"serveraddress", registry}};
  put(out, "identitytoken", login.identity_token);
  return url_safe(base64(dump(out)));
}

std::string docker_context(const Terminal& console) {
  std::string name = console.environment("DOCKER_CONTEXT");
  if (name.empty()) {
    const Json stored = read_config(console).value("currentContext", Json{});
    if (stored.is_string()) name = stored.get<std::string>();
  }
  return name == "default" ? "" : name;
}

Result<void> keep_login(const Terminal& console, const std::string& registry, const std::string& user,
                        const std::string& password) {
  Json config = read_config(console);
  config["auths"][registry] = Json{{"auth", base64(user + ":" + password)}};
  return write_config(console, config);
}

Result<bool> forget_login(const Terminal& console, const std::string& registry) {
  Json config = read_config(console);
  if (!config.contains("auths") || config["auths"].erase(registry) == 0) return false;
  if (auto written = write_config(console, config); !written) return written.refusal();
  return true;
}

}  // namespace skein::cli
