#include "tools/skein/machine/provision/daemon_settings.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "tools/skein/machine/ssh_client.h"

namespace skein::cli {
namespace {

// Flags whose key in the file is not their name.
constexpr std::array<std::pair<std::string_view, const char*>, 12> kPluralKeys{
    {{"label", "labels"},
     {"host", "hosts"},
     {"registry-mirror", "registry-mirrors"},
     {"insecure-registry", "insecure-registries"},
     {"log-opt", "log-opts"},
     {"dns-opt", "dns-opts"},
     {"exec-opt", "exec-opts"},
     {"storage-opt", "storage-opts"},
     {"default-ulimit", "default-ulimits"},
     {"default-address-pool", "default-address-pools"},
     {"node-generic-resource", "node-generic-resources"},
     {"authorization-plugin", "authorization-plugins"}}};

std::string setting_key(const std::string& flag) {
  const auto found = std::ranges::find(kPluralKeys, flag, &std::pair<std::string_view, const char*>::first);
  return found == kPluralKeys.end() ? flag : found->second;
}

void add_option(Json& settings, const std::string& typed) {  // "log-opt=max-size=10m"; "debug"
  const std::size_t equals = std::min(typed.find('='), typed.size());
  const std::string value = equals == typed.size() ? "true" : typed.substr(equals + 1);
  Json& held = settings[setting_key(typed.substr(0, equals))];
  if (held.is_null()) held = Json::array();
  if (!held.is_array()) held = Json::array({held});
  held.push_back(value);
}

// Besides those that are there, in the place of those with the same key.
void add_labels(Json& settings, const std::string& provider, std::vector<std::string> more) {
  more.insert(more.begin(), provider);
  const auto key = [](const std::string& label) { return label.substr(0, label.find('=')); };
  std::vector<std::string> labels = MachineRecord::texts(settings, "labels");
  std::erase_if(labels, [&](const std::string& old) {
    return std::ranges::any_of(more, [&](const std::string& label) { return key(label) == key(old); });
  });
  labels.insert(labels.end(), more.begin(), more.end());
  settings["labels"] = labels;
}

void put_texts(Json& settings, const char* key, const std::vector<std::string>& texts) {
  if (!texts.empty()) settings[key] = texts;
}

}  // namespace

HostSurvey parse_facts(const std::string& text) {
  HostSurvey facts;
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    const std::string line = text.substr(at, end - at);
    at = end + 1;
    if (line == "settings:") break;
    if (line.starts_with("machine=")) facts.machine = line.substr(8);
    if (line.starts_with("system=")) facts.system = line.substr(7);
    if (line.starts_with("installed-by=")) facts.installed_by = line.substr(13);
    if (line.starts_with("name=")) facts.name = line.substr(5);
    if (line.starts_with("version=")) facts.version = line.substr(8);
    if (line == "shares-programs=yes") facts.shares_programs = true;
    if (line == "docker=yes") facts.has_docker = true;
  }
  if (at < text.size()) facts.settings = Json::parse(text.substr(at), nullptr, false);
  if (!facts.settings.is_object()) facts.settings = Json::object();
  return facts;
}

Json daemon_settings(const MachineRecord& record, const std::string& url, const HostSurvey& before) {
  Json out = before.settings;
  const Json engine = record.json()["HostOptions"]["EngineOptions"];
  const std::string port = url.substr(url.rfind(':') + 1);
  out["hostname"] = record.name();
  out["hosts"] = {"unix:///run/skein/docker.sock",
                  (url.find('[') == std::string::npos ? "tcp://0.0.0.0:" : "tcp://[::]:") + port};
  if (!before.has_docker) out["hosts"].push_back("unix:///var/run/docker.sock");  // where docker looks by itself
  out["tlsverify"] = true;
  out["tlscacert"] = "/etc/skein/ca.pem";
  out["tlscert"] = "/etc/skein/server.pem";
  out["tlskey"] = "/etc/skein/server-key.pem";
  add_labels(out, "provider=" + record.driver_name(), MachineRecord::texts(engine, "Labels"));
  put_texts(out, "registry-mirrors", MachineRecord::texts(engine, "RegistryMirror"));
  put_texts(out, "insecure-registries", MachineRecord::texts(engine, "InsecureRegistry"));
  if (const std::string storage = engine.value("StorageDriver", ""); !storage.empty()) out["storage-driver"] = storage;
  const auto options = MachineRecord::texts(engine, "ArbitraryFlags");
  for (const std::string& typed : options) out.erase(setting_key(typed.substr(0, typed.find('='))));
  for (const std::string& typed : options) add_option(out, typed);
  return out;
}

Result<std::string> daemon_environment(const MachineRecord& record) {
  std::string out;
  for (const std::string& each : MachineRecord::texts(record.json()["HostOptions"]["EngineOptions"], "Env")) {
    const std::size_t equals = each.find('=');
    if (equals == 0 || equals == std::string::npos) return invalid("--engine-env needs NAME=value");
    if (each.find_first_of("'\n") != std::string::npos)
      return invalid("--engine-env " + each.substr(0, equals) + ": a value cannot contain ' or a line break");
    out += each.substr(0, equals + 1) + shell_quoted(each.substr(equals + 1)) + "\n";
  }
  return out;
}

}  // namespace skein::cli
