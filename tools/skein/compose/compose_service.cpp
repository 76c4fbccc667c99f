#include "tools/skein/compose/compose_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <initializer_list>
#include <optional>
#include <set>
#include <utility>

#include "events/base/sizes.h"
#include "runtime/api/json/service_spec_json.h"
#include "tools/skein/compose/compose_support.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

const YamlValue kNull;

// The entries are listed explicitly, because the compiler takes minutes for nested initialiser lists.
YamlValue map_of(std::initializer_list<std::pair<const char*, YamlValue>> entries) {
  YamlValue out = YamlValue::object();
  for (const auto& [key, value] : entries) out[key] = value;
  return out;
}

YamlValue::array_t& list_of(YamlValue& value) { return value.get_ref<YamlValue::array_t&>(); }

const YamlValue& at(const YamlValue& from, const char* key) {
  return from.is_object() && from.contains(key) ? from[key] : kNull;
}
std::string text_at(const YamlValue& from, const char* key) {
  const YamlValue& value = at(from, key);
  return value.is_null() ? "" : text_of(value);
}
void copy(const YamlValue& from, const char* key, YamlValue& into, const char* name) {
  if (const YamlValue& value = at(from, key); !value.is_null()) into[name] = value;
}
void copy_duration(const YamlValue& from, const char* key, YamlValue& into, const char* name) {
  if (const YamlValue& value = at(from, key); !value.is_null()) into[name] = *parse_duration(value.get<std::string>());
}

// "net_admin" -> "CAP_NET_ADMIN"; ALL stands for all capabilities.
std::set<std::string> capabilities(const YamlValue& typed) {
  std::set<std::string> out;
  for (const YamlValue& each : typed) {
    std::string name = text_of(each);
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    out.insert(name == "ALL" || name.starts_with("CAP_") ? name : "CAP_" + name);
  }
  return out.contains("ALL") ? std::set<std::string>{"ALL"} : out;
}

YamlValue update_of(const YamlValue& config) {
  YamlValue out = map_of({{"Parallelism", 1}});
  copy(config, "parallelism", out, "Parallelism");
  copy_duration(config, "delay", out, "Delay");
  copy_duration(config, "monitor", out, "Monitor");
  copy(config, "failure_action", out, "FailureAction");
  copy(config, "max_failure_ratio", out, "MaxFailureRatio");
  copy(config, "order", out, "Order");
  return out;
}

// Builds a service's spec in the format of the engine API. Stops at the first error.
class Builder {
 public:
  Builder(const Stack& stack, const std::string& name)
      : stack_{stack}, name_{name}, service_{stack.document["services"][name]}, deploy_{at(service_, "deploy")} {}

  Result<YamlValue> build() {
    if (text_at(service_, "image").empty())
      return Refusal{Errc::invalid, "invalid image reference for service " + name_ + ": no image specified"};
    if (const Result<void> runs = check_runs_on_cluster(service_); !runs) refuse(runs.refusal().text);
    YamlValue task = map_of({{"ContainerSpec", container()},
                             {"Resources", resources()},
                             {"Placement", placement()},
                             {"Networks", networks()}});
    if (const YamlValue& logging = at(service_, "logging"); !logging.is_null())
      task["LogDriver"] = map_of({{"Name", text_at(logging, "driver")}, {"Options", at(logging, "options")}});
    if (YamlValue policy = restart_policy(); !policy.is_null()) task["RestartPolicy"] = std::move(policy);
    YamlValue labels = labels_with_stack(at(deploy_, "labels"));
    labels[kStackImageLabel] = service_["image"];
    YamlValue out = map_of({{"Name", stack_.name + "_" + name_},
                            {"Labels", std::move(labels)},
                            {"TaskTemplate", std::move(task)},
                            {"Mode", mode()},
                            {"EndpointSpec", endpoint()}});
    if (const YamlValue& config = at(deploy_, "update_config"); !config.is_null())
      out["UpdateConfig"] = update_of(config);
    if (const YamlValue& config = at(deploy_, "rollback_config"); !config.is_null())
      out["RollbackConfig"] = update_of(config);
    if (refusal_) return *refusal_;
    return out;
  }

 private:
  void refuse(std::string text) {
    if (!refusal_) refusal_ = Refusal{Errc::invalid, "service " + name_ + ": " + std::move(text)};
  }
  YamlValue labels_with_stack(YamlValue labels) const {
    labels[kStackLabel] = stack_.name;
    return labels;
  }

  YamlValue container() {
    YamlValue out = map_of({{"Labels", labels_with_stack(at(service_, "labels"))},
                            {"Privileges", YamlValue::object()},
                            {"Mounts", mounts()},
                            {"Secrets", files("secrets", "Secret")},
                            {"Configs", files("configs", "Config")}});
    constexpr std::array<std::pair<const char*, const char*>, 14> kSame{{{"image", "Image"},
                                                                         {"entrypoint", "Command"},
                                                                         {"command", "Args"},
                                                                         {"hostname", "Hostname"},
                                                                         {"working_dir", "Dir"},
                                                                         {"user", "User"},
                                                                         {"stop_signal", "StopSignal"},
                                                                         {"tty", "TTY"},
                                                                         {"stdin_open", "OpenStdin"},
                                                                         {"read_only", "ReadOnly"},
                                                                         {"isolation", "Isolation"},
                                                                         {"init", "Init"},
                                                                         {"sysctls", "Sysctls"},
                                                                         {"oom_score_adj", "OomScoreAdj"}}};
    for (const auto& [key, name] : kSame) copy(service_, key, out, name);
    copy_duration(service_, "stop_grace_period", out, "StopGracePeriod");
    for (const auto& [name, value] : at(service_, "environment").items())
      out["Env"].push_back(value.is_null() ? name : name + "=" + text_of(value));
    if (out.contains("Env")) std::ranges::sort(list_of(out["Env"]));
    for (const YamlValue& each : at(service_, "extra_hosts")) {
      const std::string host = text_of(each);
      out["Hosts"].push_back(host.substr(host.find(':') + 1) + " " + host.substr(0, host.find(':')));
    }
    copy(service_, "group_add", out, "Groups");
    for (const YamlValue& option : at(service_, "security_opt"))
      if (const YamlValue part = security_option_as_privileges(text_of(option)); !part.is_null())
        out["Privileges"].update(part);
    put_dns(out);
    put_health(out);
    put_capabilities(out);
    for (const auto& [limit, value] : at(service_, "ulimits").items())
      out["Ulimits"].push_back(map_of({{"Name", limit.c_str()},
                                       {"Soft", value.is_object() ? value["soft"] : value},
                                       {"Hard", value.is_object() ? value["hard"] : value}}));
    return out;
  }

  void put_dns(YamlValue& out) const {
    for (const auto& [key, name] :
         {std::pair{"dns", "Nameservers"}, std::pair{"dns_search", "Search"}, std::pair{"dns_opt", "Options"}})
      if (!at(service_, key).empty()) out["DNSConfig"][name] = service_[key];
  }

  void put_health(YamlValue& out) {
    const YamlValue& health = at(service_, "healthcheck");
    if (health.is_null()) return;
    if (at(health, "disable") == true) {
      if (health.contains("test")) refuse("healthcheck: test and disable can't be set at the same time");
      out["Healthcheck"] = map_of({{"Test", YamlValue::array({"NONE"})}});
      return;
    }
    YamlValue& check = out["Healthcheck"] = YamlValue::object();
    copy(health, "test", check, "Test");
    copy(health, "retries", check, "Retries");
    copy_duration(health, "interval", check, "Interval");
    copy_duration(health, "timeout", check, "Timeout");
    copy_duration(health, "start_period", check, "StartPeriod");
    copy_duration(health, "start_interval", check, "StartInterval");
  }

  // A capability that is both added and dropped is added.
  void put_capabilities(YamlValue& out) const {
    const auto add = capabilities(at(service_, "cap_add"));
    auto drop = capabilities(at(service_, "cap_drop"));
    std::erase_if(drop, [&add](const std::string& each) { return add.contains(each); });
    if (!add.empty()) out["CapabilityAdd"] = add;
    if (!drop.empty()) out["CapabilityDrop"] = drop;
  }

  YamlValue files(const char* kind, const std::string& word) {
    const std::string name = word + "Name";
    YamlValue out = YamlValue::array();
    for (const YamlValue& each : at(service_, kind)) {
      const std::string source = text_at(each, "source"), target = text_at(each, "target");
      if (stack_.part(kind, source).is_null()) refuse(fmt::format("undefined {} \"{}\"", lower(word), source));
      const auto or_root = [&each](const char* key) { return each.contains(key) ? each[key] : YamlValue("0"); };
      YamlValue file = map_of({{"Name", target.empty() ? source : target},
                               {"UID", or_root("uid")},
                               {"GID", or_root("gid")},
                               {"Mode", each.contains("mode") ? each["mode"] : YamlValue(0444)}});
      out.push_back(map_of({{"File", std::move(file)}, {name.c_str(), stack_.name_of(kind, source)}}));
    }
    std::ranges::stable_sort(list_of(out), {}, [&name](const YamlValue& each) { return each[name]; });
    return out;
  }

  // ---- volumes ----

  YamlValue mounts() {
    YamlValue out = YamlValue::array();
    for (const YamlValue& each : at(service_, "volumes")) out.push_back(mount(each));
    const auto add_tmpfs = [&](const std::string& entry) {
      const YamlValue volume = tmpfs_as_volume(entry);
      const auto has_target = [&](const YamlValue& other) { return at(other, "Target") == volume["target"]; };
      if (!volume.is_null() && std::ranges::none_of(out, has_target)) out.push_back(mount(volume));
    };
    for (const YamlValue& each : at(service_, "tmpfs")) add_tmpfs(text_of(each));
    const std::string shared = text_at(service_, "shm_size");
    const Result<std::int64_t> bytes = parse_size(shared.empty() ? "0" : shared);
    if (!bytes) refuse("shm_size: " + bytes.refusal().text);
    if (bytes && *bytes > 0) add_tmpfs(fmt::format("/dev/shm:mode=1777,size={}", *bytes));
    return out;
  }

  YamlValue mount(const YamlValue& volume) {
    const std::string type = text_at(volume, "type").empty() ? "volume" : text_at(volume, "type");
    const std::string source = text_at(volume, "source");
    for (const char* other : {"bind", "volume", "image", "tmpfs", "cluster"})
      if (type != other && volume.contains(other))
        refuse(fmt::format("{} options are incompatible with type {}", other, type));
    YamlValue out = map_of({{"Type", type}, {"Source", source}});
    copy(volume, "target", out, "Target");
    copy(volume, "read_only", out, "ReadOnly");
    copy(volume, "consistency", out, "Consistency");
    if (type == "volume") {
      if (!source.empty()) put_named_volume(volume, out);
    } else if (type == "tmpfs") {
      if (!source.empty()) refuse("invalid tmpfs source, source must be empty");
      if (const YamlValue& tmpfs = at(volume, "tmpfs"); !tmpfs.is_null())
        out["TmpfsOptions"] = map_of({{"SizeBytes", at(tmpfs, "size")}, {"Mode", at(tmpfs, "mode")}});
    } else if (source.empty()) {
      refuse("invalid " + type + " source, source cannot be empty");
    } else if (volume.contains("bind")) {
      const YamlValue& bind = volume["bind"];
      out["BindOptions"] = map_of({{"Propagation", text_at(bind, "propagation")},
                                   {"CreateMountpoint", at(bind, "create_host_path")},
                                   {"NonRecursive", text_at(bind, "recursive") == "disabled"}});
    }
    return out;
  }

  // Options in the volume's definition apply to each mount of it.
  void put_named_volume(const YamlValue& volume, YamlValue& out) {
    const std::string source = out["Source"];
    const YamlValue& described = stack_.part("volumes", source);
    if (described.is_null()) return refuse("undefined volume \"" + source + "\"");
    out["Source"] = stack_.name_of("volumes", source);
    YamlValue& options = out["VolumeOptions"] = YamlValue::object();
    copy(at(volume, "volume"), "nocopy", options, "NoCopy");
    copy(at(volume, "volume"), "subpath", options, "Subpath");
    if (described.contains("external")) return;
    options["Labels"] = labels_with_stack(at(described, "labels"));
    options["Labels"].update(mapping_in(at(volume, "volume"), "labels"));
    if (!described.contains("driver") && !described.contains("driver_opts")) return;
    options["DriverConfig"] = map_of({{"Name", text_at(described, "driver")}});
    copy(described, "driver_opts", options["DriverConfig"], "Options");
  }

  // ---- where and how it runs ----

  // Without networks: the stack's default network. The service gets an alias with its name in the file.
  YamlValue networks() {
    YamlValue wanted = at(service_, "networks");
    if (wanted.empty()) wanted = map_of({{"default", nullptr}});
    YamlValue out = YamlValue::array();
    for (const auto& [key, options] : wanted.items()) {
      if (key != "default" && stack_.part("networks", key).is_null()) refuse("undefined network \"" + key + "\"");
      const std::string target = stack_.name_of("networks", key);
      YamlValue attached = map_of({{"Target", target}});
      copy(options, "aliases", attached, "Aliases");
      copy(options, "driver_opts", attached, "DriverOpts");
      if (target != "host" && target != "bridge" && target != "none" && at(options, "use_service_name_alias") != false)
        attached["Aliases"].push_back(name_);
      out.push_back(std::move(attached));
    }
    std::ranges::stable_sort(list_of(out), {}, [](const YamlValue& each) { return each["Target"]; });
    return out;
  }

  YamlValue endpoint() const {
    YamlValue out = map_of({{"Mode", lower(text_at(deploy_, "endpoint_mode"))}, {"Ports", YamlValue::array()}});
    for (const YamlValue& port : at(service_, "ports")) {
      YamlValue published = map_of({{"TargetPort", 0}, {"PublishedPort", 0}});
      copy(port, "target", published, "TargetPort");
      copy(port, "published", published, "PublishedPort");
      copy(port, "protocol", published, "Protocol");
      copy(port, "mode", published, "PublishMode");
      out["Ports"].push_back(std::move(published));
    }
    std::ranges::stable_sort(list_of(out["Ports"]), {}, [](const YamlValue& port) { return port["PublishedPort"]; });
    return out;
  }

  YamlValue mode() {
    const std::string mode = text_at(deploy_, "mode");
    const YamlValue& replicas = deploy_.contains("replicas") ? deploy_["replicas"] : at(service_, "scale");
    const bool global = mode == "global" || mode == "global-job";
    if (global && !replicas.is_null()) refuse("replicas can only be used with replicated or replicated-job mode");
    if (global) return map_of({{mode == "global" ? "Global" : "GlobalJob", YamlValue::object()}});
    if (mode == "replicated-job") {
      YamlValue job = YamlValue::object();
      if (!replicas.is_null()) job = map_of({{"MaxConcurrent", replicas}, {"TotalCompletions", replicas}});
      return map_of({{"ReplicatedJob", std::move(job)}});
    }
    if (!mode.empty() && mode != "replicated") refuse("Unknown mode: " + mode);
    return map_of({{"Replicated", map_of({{"Replicas", replicas}})}});
  }

  YamlValue placement() const {
    const YamlValue& placement = at(deploy_, "placement");
    YamlValue out = YamlValue::object();
    copy(placement, "constraints", out, "Constraints");
    copy(placement, "max_replicas_per_node", out, "MaxReplicas");
    for (const YamlValue& each : at(placement, "preferences"))
      out["Preferences"].push_back(map_of({{"Spread", map_of({{"SpreadDescriptor", text_at(each, "spread")}})}}));
    return out;
  }

  YamlValue resources() {
    YamlValue out = YamlValue::object();
    YamlValue wanted = at(deploy_, "resources");
    for (const auto& [key, group, name] :
         {std::array{"cpus", "limits", "cpus"}, std::array{"mem_limit", "limits", "memory"},
          std::array{"pids_limit", "limits", "pids"}, std::array{"mem_reservation", "reservations", "memory"}})
      if (service_.contains(key) && service_[key] != -1) wanted[group].emplace(name, service_[key]);
    if (const YamlValue& limits = at(wanted, "limits"); !limits.is_null()) out["Limits"] = resources(limits);
    if (const YamlValue& reserved = at(wanted, "reservations"); !reserved.is_null())
      out["Reservations"] = resources(reserved);
    return out;
  }
  YamlValue resources(const YamlValue& from) {
    YamlValue out = YamlValue::object();
    if (const std::string cpus = text_at(from, "cpus"); !cpus.empty()) {
      const auto nano = parse_cpus(cpus);
      if (!nano) refuse(nano.refusal().text);
      out["NanoCPUs"] = nano ? *nano : 0;
    }
    if (const std::string memory = text_at(from, "memory"); !memory.empty()) out["MemoryBytes"] = std::stoll(memory);
    copy(from, "pids", out, "Pids");
    for (const YamlValue& each : at(from, "generic_resources")) {
      const YamlValue& discrete = at(each, "discrete_resource_spec");
      out["GenericResources"].push_back(map_of(
          {{"DiscreteResourceSpec", map_of({{"Kind", text_at(discrete, "kind")}, {"Value", at(discrete, "value")}})}}));
    }
    return out;
  }

  // "restart:", which compose uses on single machines, applies if `deploy` has no restart policy.
  YamlValue restart_policy() {
    const YamlValue& policy = at(deploy_, "restart_policy");
    if (policy.is_null()) return policy_of(text_at(service_, "restart"));
    YamlValue out = map_of({{"Condition", text_at(policy, "condition")}});
    copy_duration(policy, "delay", out, "Delay");
    copy(policy, "max_attempts", out, "MaxAttempts");
    copy_duration(policy, "window", out, "Window");
    return out;
  }
  YamlValue policy_of(const std::string& restart) {
    if (restart.empty()) return nullptr;
    if (restart == "no") return map_of({{"Condition", "none"}});
    if (restart == "always" || restart == "unless-stopped") return map_of({{"Condition", "any"}});
    const auto attempts = parse_natural(restart.size() > 11 ? restart.substr(11) : "0");  // "on-failure:3"
    if (restart.starts_with("on-failure") && (restart.size() == 10 || restart[10] == ':') && attempts)
      return map_of({{"Condition", "on-failure"}, {"MaxAttempts", *attempts}});
    refuse("invalid restart policy: " + restart);
    return nullptr;
  }

  const Stack& stack_;
  const std::string& name_;
  const YamlValue& service_;
  const YamlValue& deploy_;
  std::optional<Refusal> refusal_;
};

}  // namespace

const YamlValue& Stack::part(const char* kind, const std::string& key) const {
  return at(at(document, kind), key.c_str());
}

std::string Stack::name_of(const char* kind, const std::string& key) const {
  const std::string own = text_at(part(kind, key), "name");
  return own.empty() ? name + "_" + key : own;
}

Result<ServiceSpec> service_of(const Stack& stack, const std::string& name) {
  const auto json = Builder{stack, name}.build();
  if (!json) return json.refusal();
  ReadFault fault;
  ServiceSpec spec = service_spec_from_json(JsonReader{*json, "ServiceSpec", fault});
  if (const auto read = fault.result(); !read)
    return Refusal{Errc::invalid, "service " + name + ": " + read.refusal().text};
  return spec;
}

}  // namespace skein::cli
