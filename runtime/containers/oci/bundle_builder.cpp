#include "runtime/containers/oci/bundle_builder.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "runtime/containers/files/docker_files.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/oci/image_health.h"
#include "runtime/containers/oci/oci_spec.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/task_images.h"

namespace skein {
namespace {

constexpr const char* kInitInside = "/sbin/docker-init";

// com.docker.swarm.*: what other tools expect on a container of a service.
std::vector<Label> swarm_labels(const AssignedTask& task) {
  std::vector<Label> out;
  const auto add = [&](const char* key, const std::string& value) {
    Label label;
    label.set_key(key);
    label.set_value(value);
    out.push_back(std::move(label));
  };
  add("com.docker.swarm.node.id", task.node_id());
  add("com.docker.swarm.service.id", task.service_id());
  add("com.docker.swarm.service.name", task.service_name());
  add("com.docker.swarm.task", "");
  add("com.docker.swarm.task.id", task.id());
  add("com.docker.swarm.task.name", task_name(task));
  return out;
}

Result<void> write_text(const std::string& path, const std::string& text) {
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  if (file && write_all(file.get(), text)) return {};
  return Refusal{Errc::fault, "cannot write " + path + ": " + ::strerror(errno)};
}

// Namespaces of another container in place of its own.
void join_others(const PrepareRequest& request, nlohmann::json& config) {
  for (const auto& [kind, path] : request.namespaces)
    for (nlohmann::json& each : config["linux"]["namespaces"])
      if (each["type"] == kind) each["path"] = path;
}

// crun refuses a limit that the kernel lacks. A task can come to any node, and a container may have been created before
// its node changed to cgroups v2.
void erase_unsupported_limits(const Cgroups& cgroups, nlohmann::json& resources) {
  if (!resources.contains("memory") && !resources.contains("cpu") && !resources.contains("pids")) return;
  const CgroupSupport has = cgroups.support();
  const auto erase = [&resources](const char* group, std::initializer_list<const char*> keys) {
    if (!resources.contains(group)) return;
    for (const char* key : keys) resources[group].erase(key);
  };
  if (!has.swap) erase("memory", {"swap"});
  if (has.unified) erase("memory", {"swappiness", "disableOOMKiller"});
  if (!has.cpu_quota) erase("cpu", {"quota", "period"});
  if (!has.memory) resources.erase("memory");
  if (!has.pids) resources.erase("pids");
}

// Only local volumes and the init program are listed. Another path of the node may contain crun's own files, or need
// the propagation of mounts; and a driver's volume may be released before conmon has ended.
std::optional<std::vector<std::string>> bind_sources(const nlohmann::json& config, const Container& container,
                                                     const std::string& init_path) {
  const std::vector<Mount>& typed = container.record.mounts;
  if (std::ranges::count(typed, Mount::BIND, &Mount::type) > 0 || has_other_driver(typed)) return std::nullopt;
  const std::string volumes = std::filesystem::path{container.dir}.parent_path().parent_path() / "volumes/";
  std::vector<std::string> sources;
  for (const nlohmann::json& mount : config.at("mounts")) {
    const std::string source = mount.value("source", "");
    if (!source.starts_with('/') || source.starts_with(container.dir + "/")) continue;
    if (!source.starts_with(volumes) && source != init_path) return std::nullopt;
    sources.push_back(source);
  }
  return sources;
}

// What is kept with the container for years must not hold what was meant for its start only.
AssignedTaskPtr without_secrets(const AssignedTask& task) {
  auto kept = std::make_shared<AssignedTask>(task);
  kept->clear_registry_auth();
  for (auto& file : *kept->mutable_files()) file.clear_data();
  return kept;
}

}  // namespace

Result<void> BundleBuilder::make(const PrepareRequest& request, const Image& image, Container& container) const {
  const auto& spec = request.task->spec();
  auto log = log_settings(spec.log_driver());
  if (!log) return log.refusal();
  container.log = *log;
  NodeFacts node = settings_.node;
  node.id = request.task->node_id();  // the daemon can join another swarm
  if (task_gateway_) node.task_gateway = task_gateway_();
  auto process =
      plan_process(*request.task, image.config, container.record.id, node, has_node_name(run_options(request)));
  if (!process) return process.refusal();
  add_missing(request.linked_env, process->env);
  container.stop_signal = signal_number(process->stop_signal);
  if (container.stop_signal == 0) return Refusal{Errc::invalid, "Invalid signal: " + process->stop_signal};
  const auto layers = images_.layers(image.id);
  if (!layers) return layers.refusal();
  if (auto mounted = mount_root(container.dir, *layers); !mounted) return mounted;
  if (auto marked = add_docker_files(container.dir + "/merged"); !marked) return marked;
  auto mounts = plan_mounts({request, image.config, *process, node, container.dir, settings_.defaults,
                             container.record.id, container.record.mounts, &container.anonymous_volumes},
                            volumes_);
  if (!mounts) return mounts.refusal();
  container.record.mounts = mounts->shown;
  fill_record(request, image, *process, container);
  if (auto added = add_init(spec.container(), *process, *mounts); !added) return added;
  return write_config(request, *process, *mounts, container);
}

Result<void> BundleBuilder::add_init(const ContainerSpec& spec, ProcessPlan& process, MountPlan& mounts) const {
  if (!(spec.has_init() ? spec.init() : settings_.defaults.init)) return {};
  if (settings_.init_path.empty()) {
    return Refusal{Errc::failed_precondition, "no init program on this node: install tini or catatonit"};
  }
  mounts.oci.push_back({kInitInside, "bind", settings_.init_path, {"bind", "ro"}});
  process.argv.insert(process.argv.begin(), {kInitInside, "--"});
  return {};
}

Result<void> BundleBuilder::write_config(const PrepareRequest& request, ProcessPlan& process, const MountPlan& mounts,
                                         Container& container) const {
  const auto root = container.dir + "/merged";
  const auto& groups = request.task->spec().container().groups();
  auto user = resolve_user(process.user, {groups.begin(), groups.end()}, read_accounts(root));
  if (!user)
    container.start_error = user.refusal().text;
  else if (auto made = make_dirs_in_root(root, process.working_dir, user->uid, user->gid); !made) {
    container.start_error = made.refusal().text;
  }
  if (!container.start_error.empty()) return {};
  add_home(process.env, user->home);
  const auto apparmor = apparmor_.profile_for(request.task->spec().container().privileges());
  if (!apparmor) return apparmor.refusal();
  const nlohmann::json& options = run_options(request);
  const std::string parent = cgroup_parent(options);
  const Cgroups cgroups = cgroups_.with_parent(parent);
  if (auto ready = parent.empty() ? Result<void>{} : cgroups.prepare_parent(); !ready) return ready;
  const bool is_v2 = cgroups_.mode() == CgroupMode::v2;
  // With v1, a privileged container sees the groups of the node, as with Docker.
  const bool may_be_private = is_v2 || !options.value("Privileged", false);
  auto config = oci_spec({.task = *request.task,
                          .process = process,
                          .user = *user,
                          .mounts = mounts.oci,
                          .root = root,
                          .cgroups_path = cgroups.path_of(container.record.id),
                          .netns_path = container.netns_for_crun,
                          .apparmor_profile = *apparmor,
                          .swap_accounting = cgroups_.swap_accounting(),
                          .private_cgroups = may_be_private && settings_.defaults.private_cgroups.value_or(is_v2),
                          .defaults = settings_.defaults,
                          .annotations = request.standalone ? std::vector<Label>{} : swarm_labels(*request.task)});
  if (!config) return config.refusal();
  if (auto applied = apply_run_options(options, cgroups_.swap_accounting(), *config); !applied) return applied;
  erase_unsupported_limits(cgroups_, (*config)["linux"]["resources"]);
  join_others(request, *config);
  auto seccomp_key = crun_.add_filter(request.task->spec().container(), *config);
  if (!seccomp_key) return seccomp_key.refusal();
  container.seccomp_key = *std::move(seccomp_key);
  container.bind_sources = bind_sources(*config, container, settings_.init_path);
  return write_text(container.dir + "/config.json",
                    config->dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void BundleBuilder::fill_record(const PrepareRequest& request, const Image& image, const ProcessPlan& process,
                                Container& container) const {
  auto& record = container.record;
  const auto& spec = request.task->spec().container();
  record.name = request.standalone ? request.standalone->name : task_name(*request.task);
  record.task_id = request.task->id();
  record.task = request.standalone ? request.task : without_secrets(*request.task);
  record.standalone = request.standalone;
  record.image = name_of_image(spec);
  record.image_id = image.id;
  record.image_config = std::make_shared<const ImageConfig>(image.config);
  record.argv = process.argv;
  record.env = process.env;
  record.working_dir = process.working_dir;
  record.user = process.user;
  record.hostname = process.hostname;
  record.tty = spec.tty();
  record.address = request.address;
  if (container.log.kept() && record.log_path.empty())  // log shippers take every *-json.log for JSON
    record.log_path =
        container.dir + "/" + record.id + (container.log.driver == "json-file" ? "-json.log" : "-local.log");
  container.netns_path = request.netns_path;
  container.image_health = parse_image_health(image.config.healthcheck_json);
}

void BundleBuilder::discard(const std::string& dir, const std::vector<std::string>& anonymous_volumes) const {
  unmount_root(dir);
  const bool unmounted = unmount_sources(dir);
  for (const auto& name : anonymous_volumes)  // one that another container has is kept
    if (const auto removed = volumes_.remove(name); !removed && removed.refusal().code == Errc::fault)
      spdlog::warn("containers: anonymous volume not removed error={:?}", removed.refusal().text);
  if (!unmounted) return spdlog::error("containers: cannot remove a folder with active mounts folder={:?}", dir);
  std::error_code ignored;
  // The record is removed after the volumes that it lists and before the other files, so that a crash cannot leave a
  // container with only some of its files.
  std::filesystem::rename(dir + "/record.json", dir + kRemovedRecord, ignored);
  for (const char* name : {"/record.json", "/task.pb"}) std::filesystem::remove(dir + name, ignored);
  std::filesystem::remove_all(dir, ignored);
}

}  // namespace skein
