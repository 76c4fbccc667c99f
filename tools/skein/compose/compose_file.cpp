#include "tools/skein/compose/compose_file.h"

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "events/base/text_file.h"
#include "tools/skein/compose/compose_dependencies.h"
#include "tools/skein/compose/compose_merge.h"
#include "tools/skein/compose/compose_normal.h"
#include "tools/skein/compose/compose_schema.h"
#include "tools/skein/compose/compose_variables.h"
#include "tools/skein/flags/flag_values.h"

namespace skein::cli {
namespace {

constexpr std::array<std::string_view, 19> kUnsupported{
    "build",    "cgroupns_mode", "cgroup_parent",   "devices", "domainname", "external_links", "ipc",
    "links",    "mac_address",   "network_mode",    "pid",     "privileged", "container_name", "security_opt",
    "shm_size", "userns_mode",   "credential_spec", "expose",  "tmpfs"};

struct Forbidden {
  std::string_view key;
  const char* instead;
};
constexpr const char* kUseLimits = "Set resource limits using deploy.resources";
constexpr std::array<Forbidden, 8> kForbidden{
    {{"extends", "Support for `extends` is not implemented yet."},
     {"volume_driver", "Define a volume using the top-level `volumes` option and specify the driver there."},
     {"volumes_from",
      "Define a volume using the top-level `volumes` option and name it in each service that shares it."},
     {"cpu_quota", kUseLimits},
     {"cpu_shares", kUseLimits},
     {"cpuset", kUseLimits},
     {"mem_limit", kUseLimits},
     {"memswap_limit", kUseLimits}}};

const YamlValue& yaml_part(const YamlValue& from, const std::string& key) {
  static const YamlValue kNone = YamlValue::object();
  return from.is_object() && from.contains(key) && from[key].is_object() ? from[key] : kNone;
}

std::filesystem::path folder_of(const std::string& file) {
  return file == "-" ? std::filesystem::current_path() : std::filesystem::absolute(file).parent_path();
}

class Loader {
 public:
  explicit Loader(const ComposeSource& source) : source_{source}, folder_{folder_of(source.paths.front())} {}

  Result<ComposeFile> load() {
    for (const std::string& path : source_.paths) {
      auto one = load(path);
      if (!one) return one.refusal();
      if (out_.document.is_null())
        out_.document = *std::move(one);
      else
        merge_compose(*one, out_.document);
    }
    if (auto put = dependencies_.put_into(out_.document["services"], out_.warnings); !put) return put.refusal();
    out_.warnings.insert(out_.warnings.begin(), normal_.warnings().begin(), normal_.warnings().end());
    out_.unsupported.assign(unsupported_.begin(), unsupported_.end());
    return std::move(out_);
  }

 private:
  Result<YamlValue> load(const std::string& path) {
    auto document = parse(path);
    if (!document) return document;
    if (auto fine = check_keys(*document); !fine) return fine.refusal();
    const std::string version = compose_version(*document);
    if (version_.empty()) version_ = version;
    if (version != version_)
      return invalid("version mismatched between two composefiles : " + version_ + " and " + version);
    if (source_.interpolate)
      if (auto done = interpolate(*document, source_.environment); !done) return done.refusal();
    if (auto taken = dependencies_.take_from(*document); !taken) return taken.refusal();
    if (auto fine = check_compose(*document, version); !fine) return fine.refusal();
    return write_out(*document);
  }

  Result<YamlValue> parse(const std::string& path) {
    const auto bytes = path == "-" ? std::string{std::istreambuf_iterator<char>{source_.input}, {}} : read_bytes(path);
    if (!bytes) return bytes.refusal();
    auto document = parse_yaml(*bytes);
    if (!document) return document;
    if (!document->is_object()) return invalid("top-level object must be a mapping");
    return document;
  }

  Result<void> check_keys(const YamlValue& document) {
    std::set<std::string> forbidden;
    for (const auto& [name, service] : yaml_part(document, "services").items()) {
      if (!service.is_object()) continue;  // the check against the schema reports it
      for (const std::string_view key : kUnsupported)
        if (service.contains(key)) unsupported_.emplace(key);
      if (service.contains("depends_on") && service["depends_on"].is_array() && !service["depends_on"].empty())
        unsupported_.emplace("depends_on without conditions");
      if (service.contains("restart") && yaml_part(service, "deploy").contains("restart_policy"))
        unsupported_.emplace("restart beside restart_policy");
      for (const YamlValue& network : yaml_part(service, "networks"))
        for (const char* key : {"ipv4_address", "ipv6_address"})
          if (network.contains(key)) unsupported_.emplace(key);
      for (const Forbidden& each : kForbidden)
        if (service.contains(each.key)) forbidden.insert(fmt::format("{}: {}", each.key, each.instead));
    }
    if (forbidden.empty()) return {};
    std::string text = "Compose file contains unsupported options:\n";
    for (const std::string& each : forbidden) text += "\n" + each + "\n";
    return invalid(std::move(text));
  }

  Result<YamlValue> write_out(const YamlValue& document) {
    YamlValue out{{"version", version_}, {"services", YamlValue::object()}};
    using Read = Result<void> (Loader::*)(const std::string&, YamlValue&);
    struct Part {
      const char* name;
      std::span<const Field> fields;
      Read finish;
    };
    const std::array<Part, 5> parts{{{"services", service_fields(), &Loader::finish_service},
                                     {"networks", network_fields(), &Loader::finish_network},
                                     {"volumes", volume_fields(), &Loader::finish_volume},
                                     {"secrets", file_fields(), &Loader::finish_file},
                                     {"configs", file_fields(), &Loader::finish_file}}};
    for (const Part& each : parts)
      for (const auto& [name, value] : yaml_part(document, each.name).items()) {
        const std::string path = std::string{each.name} + "." + name;
        auto normal = normal_.read(each.fields, value, path);
        if (!normal) return normal;
        if (auto done = (this->*each.finish)(path, *normal); !done) return done.refusal();
        out[each.name][name] = *std::move(normal);
      }
    for (const auto& [name, value] : document.items())
      if (name.starts_with("x-")) out[name] = value;
    return out;
  }

  // ---- services ----

  Result<void> finish_service(const std::string& path, YamlValue& service) {
    if (auto done = put_environment(service); !done) return done;
    if (!service.contains("volumes")) return {};
    for (YamlValue& volume : service["volumes"]) {
      if (volume.value("type", "") != "bind") continue;
      const std::string source = volume.value("source", "");
      if (source.empty())
        return invalid(path + ": invalid mount config for type \"bind\": field Source must not be empty");
      const bool of_windows = source.size() > 2 && source[1] == ':';
      if (!of_windows) volume["source"] = path_of(source);
    }
    return {};
  }

  // First the variables of env_file. One without a value, or with an empty one, gets that of this process.
  Result<void> put_environment(YamlValue& service) {
    YamlValue all = YamlValue::object();
    const auto put = [&](const std::string& name, YamlValue value) {
      if (value.is_null() || is_empty_text(value))
        if (const auto here = source_.environment(name)) value = *here;
      all[name] = std::move(value);
    };
    for (const YamlValue& file : service.value("env_file", YamlValue::array())) {
      const auto lines = read_env_file(path_of(file.get<std::string>()));
      if (!lines) return lines.refusal();
      for (const std::string& line : with_values(*lines, source_.environment))
        put(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
    }
    for (const auto& [name, value] : yaml_part(service, "environment").items()) put(name, value);
    if (!all.empty()) service["environment"] = std::move(all);
    return {};
  }

  std::string path_of(const std::string& typed) const {
    if (typed.starts_with('/')) return typed;
    const auto home = typed.starts_with('~') ? source_.environment("HOME") : std::nullopt;
    if (home) return *home + typed.substr(1);
    std::string path = (folder_ / typed).lexically_normal().string();
    if (path.size() > 1 && path.ends_with('/')) path.pop_back();
    return path;
  }

  // ---- objects of the stack itself --

  // "external: {name: x}" is an old form of "external: true, name: x".
  Result<void> finish_external(const std::string& path, YamlValue& object) {
    const YamlValue external = object.value("external", YamlValue::object());
    object.erase("external");
    if (!external.value("external", false)) return {};
    const std::string old_name = external.value("name", "");
    if (!old_name.empty() && object.contains("name"))
      return invalid(path + ": external.name and name conflict; only use name");
    if (!old_name.empty()) out_.warnings.push_back(path + ": external.name is deprecated in favor of name");
    if (!object.contains("name")) object["name"] = old_name.empty() ? path.substr(path.find('.') + 1) : old_name;
    object["external"] = true;
    return {};
  }

  Result<void> finish_network(const std::string& path, YamlValue& network) { return finish_external(path, network); }

  Result<void> finish_volume(const std::string& path, YamlValue& volume) {
    if (auto done = finish_external(path, volume); !done) return done;
    if (!volume.contains("external")) return {};
    for (const char* key : {"driver", "driver_opts", "labels"})
      if (volume.contains(key))
        return invalid(fmt::format("conflicting parameters \"external\" and \"{}\" specified for volume \"{}\"", key,
                                   path.substr(path.find('.') + 1)));
    return {};
  }

  Result<void> finish_file(const std::string& path, YamlValue& file) {
    if (auto done = finish_external(path, file); !done) return done;
    if (file.contains("external")) return {};
    if (file.contains("driver"))
      return file.contains("file") ? invalid(path + ": driver and file conflict; only use driver") : Result<void>{};
    if (!file.contains("file")) return invalid(path + ": file is missing");
    file["file"] = path_of(file["file"].get<std::string>());
    return {};
  }

  const ComposeSource& source_;
  const std::filesystem::path folder_;
  std::string version_;
  Normaliser normal_;
  ComposeDependencies dependencies_;
  std::set<std::string> unsupported_;
  ComposeFile out_;
};

}  // namespace

Result<ComposeFile> load_compose(const ComposeSource& source) {
  if (source.paths.empty()) return invalid("Specify a Compose file (with --compose-file)");
  return Loader{source}.load();
}

}  // namespace skein::cli
