#include "runtime/api/json/containers/container_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "events/base/clock.h"
#include "events/base/duration.h"
#include "runtime/api/json/container_spec_json.h"
#include "runtime/api/json/containers/host_config_json.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/images/image_store.h"

namespace skein {
namespace {

const ContainerSpec& spec_of(const ContainerRecord& container) {
  static const ContainerSpec kNone;
  return container.task ? container.task->spec().container() : kNone;
}

const ImageConfig& image_of(const ContainerRecord& container) {
  static const ImageConfig kNone;
  return container.image_config ? *container.image_config : kNone;
}

std::string health_text(const HealthRecord& health) {
  return health.health == Health::starting ? "health: starting" : health_word(health.health);
}

Json health_json(const HealthRecord& health) {
  Json out{{"Status", health_word(health.health)}, {"FailingStreak", health.failing}, {"Log", Json::array()}};
  for (const HealthResult& result : health.last)
    out["Log"].push_back(Json{{"Start", time_json(result.begun.ns)},
                              {"End", time_json(result.ended.ns)},
                              {"ExitCode", result.exit_code},
                              {"Output", result.output}});
  return out;
}

std::string status_text(const ContainerRecord& container, WallTime now) {
  if (container.restart.waiting)
    return fmt::format("Restarting ({}) {} ago", container.exit_code, human_duration(now.ns - container.finished.ns));
  if (container.running) {
    const std::string health = container.health ? fmt::format(" ({})", health_text(*container.health)) : "";
    return "Up " + human_duration(now.ns - container.started.ns) + (container.paused ? " (Paused)" : health);
  }
  if (container.started.ns == 0) return "Created";
  return fmt::format("Exited ({}) {} ago", container.exit_code, human_duration(now.ns - container.finished.ns));
}

// By --tmpfs or --shm-size: Docker lists only those of --mount.
bool is_short_tmpfs(const Mount& mount, const nlohmann::json& options) {
  if (mount.type() != Mount::TMPFS) return false;
  const nlohmann::json typed = options.value("Tmpfs", nlohmann::json::object());
  return typed.contains(mount.target()) || (mount.target() == "/dev/shm" && !mount.has_tmpfs_options());
}

// By `-v /there`, or by the image's VOLUME. Its name has 64 random digits.
bool is_short_anonymous(const Mount& mount, const nlohmann::json& options) {
  return mount.source().size() == 64 && options.contains("Volumes") && options["Volumes"].contains(mount.target());
}

Json mounts_json(const ContainerRecord& container) {
  Json out = Json::array();
  const nlohmann::json& options = run_options(container);
  for (const Mount& mount : container.mounts) {
    if (is_short_tmpfs(mount, options)) continue;
    Json each{{"Type", name_of(mount.type())}};
    if (mount.type() == Mount::VOLUME) each["Name"] = mount.source();
    each["Source"] = mount.source();
    each["Destination"] = mount.target();
    const std::string driver = mount.volume_driver().empty() ? "local" : mount.volume_driver();
    if (mount.type() == Mount::VOLUME) each["Driver"] = driver;
    const bool is_local_volume = mount.type() == Mount::VOLUME && driver == "local";
    each["Mode"] = mount.read_only() ? "ro" : is_local_volume && !is_short_anonymous(mount, options) ? "z" : "";
    each["RW"] = !mount.read_only();
    const bool is_private = mount.type() == Mount::BIND && mount.propagation().empty();
    each["Propagation"] = is_private ? "rprivate" : mount.propagation();
    out.push_back(std::move(each));
  }
  return out;
}

Json state_json(const ContainerRecord& container) {
  Json out{{"Status", state_word(container)},
           {"Running", is_up(container)},
           {"Paused", container.paused},
           {"Restarting", container.restart.waiting},
           {"OOMKilled", container.oom_killed},
           {"Dead", false},
           {"Pid", container.pid},
           {"ExitCode", container.exit_code},
           {"Error", container.set_aside.empty() ? container.error : container.set_aside},
           {"StartedAt", time_json(container.started.ns)},
           {"FinishedAt", time_json(container.finished.ns)}};
  if (container.health) out["Health"] = health_json(*container.health);
  if (container.health && container.paused) out["Health"]["Status"] = health_word(Health::unhealthy);
  return out;
}

// As it was asked for: first what the user typed, also names that take a variable of the image away, then the image's,
// without what all containers get.
Json env_json(const ContainerRecord& container) {
  const auto& typed = spec_of(container).env();
  Json out = Json::array();
  for (const std::string& entry : typed) {
    const std::string prefix = entry.substr(0, entry.find('=')) + "=";
    const auto is_it = [&](const std::string& each) { return each.starts_with(prefix); };
    const auto expanded = entry.find("{{") == std::string::npos || is_standalone(container)
                              ? container.env.end()
                              : std::find_if(container.env.begin(), container.env.end(), is_it);
    out.push_back(expanded == container.env.end() ? entry : *expanded);
  }
  const auto is_typed = [&](const std::string& entry) {
    const std::string name = entry.substr(0, entry.find('='));
    return std::any_of(typed.begin(), typed.end(),
                       [&](const std::string& each) { return each == name || each.starts_with(name + "="); });
  };
  for (const std::string& entry : container.env)
    if (entry != "HOSTNAME=" + container.hostname && entry != "TERM=xterm" && !is_typed(entry)) out.push_back(entry);
  return out;
}

// The image's command goes with its entrypoint.
Json command_json(const ContainerSpec& spec, const ImageConfig& image) {
  return spec.args().empty() && spec.command().empty() && !image.cmd.empty() ? Json(image.cmd)
                                                                             : texts_json(spec.args());
}

Json entrypoint_json(const ContainerSpec& spec, const ImageConfig& image) {
  if (clears_entrypoint(spec)) return nullptr;
  if (!spec.command().empty()) return texts_json(spec.command());
  return image.entrypoint.empty() ? Json(nullptr) : Json(image.entrypoint);
}

Json config_json(const ContainerRecord& container) {
  const ContainerSpec& spec = spec_of(container);
  const ImageConfig& image = image_of(container);
  const nlohmann::json& options = run_options(container);
  Json out{{"Hostname", container.hostname},
           {"Domainname", options.value("Domainname", "")},
           {"User", container.user},
           {"AttachStdin", options.value("AttachStdin", false)},
           {"AttachStdout", options.value("AttachStdout", false)},
           {"AttachStderr", options.value("AttachStderr", false)},
           {"Tty", container.tty},
           {"OpenStdin", spec.open_stdin()},
           {"StdinOnce", container.standalone && container.standalone->stdin_once},
           {"Env", env_json(container)},
           {"Cmd", command_json(spec, image)}};
  if (container.task && !container.task->networks().empty()) put(out, "MacAddress", container.task->networks(0).mac());
  for (const std::string& port : exposed_ports(container)) out["ExposedPorts"][port] = Json::object();
  if (spec.has_healthcheck() || container.image_health.ByteSizeLong() > 0) {
    HealthConfig merged = container.image_health;
    if (!spec.healthcheck().test().empty()) merged.clear_test();
    merged.MergeFrom(spec.healthcheck());
    out["Healthcheck"] = health_to_json(merged);
  }
  out["Image"] = container.image;
  out["Volumes"] = options.value("Volumes", nlohmann::json());
  for (const std::string& target : image.volumes) out["Volumes"][target] = Json::object();
  out["WorkingDir"] = container.working_dir;
  out["Entrypoint"] = entrypoint_json(spec, image);
  out["OnBuild"] = nullptr;
  put(out, "StopSignal", spec.stop_signal().empty() ? image.stop_signal : spec.stop_signal());
  if (spec.has_stop_grace_ns() && is_standalone(container)) out["StopTimeout"] = spec.stop_grace_ns() / kSecondNs;
  out["Labels"] = container_labels(container);
  return out;
}

std::string command_line(const ContainerRecord& container) {
  std::string line;
  for (const std::string& word : container.argv)
    line += (line.empty() ? "" : " ") + (word.find(' ') == std::string::npos ? word : "'" + word + "'");
  return line;
}

}  // namespace

std::map<std::string, std::string> container_labels(const ContainerRecord& container) {
  std::map<std::string, std::string> labels;
  for (const Label& label : spec_of(container).labels()) labels[label.key()] = label.value();
  if (!container.task || is_standalone(container)) return labels;  // it got those of its image when it was created
  labels.insert(image_of(container).labels.begin(), image_of(container).labels.end());
  labels["com.docker.swarm.node.id"] = container.task->node_id();
  labels["com.docker.swarm.service.id"] = container.task->service_id();
  labels["com.docker.swarm.service.name"] = container.task->service_name();
  labels["com.docker.swarm.task"] = "";
  labels["com.docker.swarm.task.id"] = container.task_id;
  labels["com.docker.swarm.task.name"] = container.name;
  return labels;
}

std::string health_word(Health health) {
  return health == Health::starting ? "starting" : health == Health::healthy ? "healthy" : "unhealthy";
}

std::string state_word(const ContainerRecord& container) {
  if (container.restart.waiting) return "restarting";
  if (container.running) return container.paused ? "paused" : "running";
  return container.started.ns == 0 ? "created" : "exited";
}

Json container_summary(const ContainerRecord& container, WallTime now, const NetworkNames& names) {
  Json host{{"NetworkMode", network_mode(container, names)}};
  const nlohmann::json& options = run_options(container);
  if (options.contains("Annotations")) host["Annotations"] = options["Annotations"];
  return Json{{"Id", container.id},
              {"Names", Json::array({"/" + container.name})},
              {"Image", container.image},
              {"ImageID", container.image_id},
              {"Command", command_line(container)},
              {"Created", container.created.ns / kSecondNs},
              {"Ports", container_ports(container)},
              {"Labels", container_labels(container)},
              {"State", state_word(container)},
              {"Status", status_text(container, now) + (container.set_aside.empty() ? "" : " (set aside)")},
              {"HostConfig", std::move(host)},
              {"NetworkSettings", {{"Networks", container_networks(container, names)}}},
              {"Mounts", mounts_json(container)}};
}

Json container_to_json(const ContainerRecord& container, const NetworkNames& names) {
  Json out{{"Id", container.id}, {"Created", time_json(container.created.ns)}};
  out["Path"] = container.argv.empty() ? "" : container.argv.front();
  out["Args"] = Json::array();
  for (std::size_t i = 1; i < container.argv.size(); ++i) out["Args"].push_back(container.argv[i]);
  out["State"] = state_json(container);
  out["Image"] = container.image_id;
  const std::string& driver = container.task->spec().log_driver().name();
  out["LogPath"] = driver.empty() || driver == "json-file" ? container.log_path : "";
  out["Name"] = "/" + container.name;
  out["RestartCount"] = container.restart.count;
  out["Driver"] = "overlay2";
  out["Platform"] = "linux";
  for (const char* unused : {"MountLabel", "ProcessLabel", "AppArmorProfile"}) out[unused] = "";
  out["ExecIDs"] = nullptr;
  out["HostConfig"] = host_config_json(container, network_mode(container, names));
  out["GraphDriver"] = Json{{"Data", nullptr}, {"Name", "overlay2"}};
  out["Mounts"] = mounts_json(container);
  out["Config"] = config_json(container);
  out["NetworkSettings"] = network_settings(container, names);
  return out;
}

}  // namespace skein
