#include "runtime/containers/stored_containers.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>

#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/oci/templates.h"
#include "runtime/containers/standalone_spec.h"
#include "runtime/containers/task_images.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

// Releases before 0.4 made containers whose log has no limit, although nobody had asked for that.
void limit_older_log(AssignedTaskPtr& task, LogSettings& log) {
  const LogDriver limited = with_size_limit(task->spec().log_driver());
  if (log.driver != "json-file" || limited.options_size() == task->spec().log_driver().options_size()) return;
  const Result<LogSettings> settings = log_settings(limited);
  if (!settings) return;
  log.max_size = settings->max_size;
  log.max_file = settings->max_file;
  auto changed = std::make_shared<AssignedTask>(*task);
  *changed->mutable_spec()->mutable_log_driver() = limited;
  task = std::move(changed);
}

// One container's folder.
class ContainerFolder {
 public:
  ContainerFolder(const std::filesystem::path& dir, Attempts& attempts)
      : dir_{dir}, id_{dir.filename()}, subject_{container_subject(id_)}, attempts_{attempts} {}

  // nullopt: it is a stray.
  std::optional<Container> read(const std::string& volumes_root) {
    const unsigned ends = attempts_.ends(subject_);
    is_avoided_ = ends >= Attempts::kEndsMax;
    if (!is_avoided_ && is_half_made_or_removed()) return std::nullopt;
    Result<Container> record = step("record", [&] { return load_record(dir_); });
    ContainerRecord loaded;
    const Result<AssignedTaskPtr> task = step("task", [&] {
      Result<AssignedTaskPtr> stored = load_task(dir_);
      if (stored && record) limit_older_log(*stored, record->log);
      if (stored) set_stored_task(loaded, *stored);
      return stored;
    });
    std::string why = record ? (task ? "" : task.refusal().text) : record.refusal().text;
    if (is_avoided_) why = fmt::format("the daemon ended {} times while taking it over or starting it", ends);
    const bool is_partial = !record || !task;
    Container container = record ? *std::move(record) : without_record(task ? task->get() : nullptr, volumes_root);
    if (!task) set_stored_task(loaded, task_for(container.record));
    container.record.task = loaded.task;
    container.record.standalone = loaded.standalone;
    container.record.is_partial = is_partial;
    if (why.empty() && shares_fault_of_service(**task)) {
      is_avoided_ = true;
      why = "the daemon ended repeatedly while sending the logs of its service";
    }
    if (why.empty()) return container;
    const bool is_unfinished = lacks("/record.json") || (lacks("/task.pb") && container.phase != Phase::running);
    if (!is_avoided_ && is_unfinished && !is_standalone(container.record)) return std::nullopt;
    if (!is_avoided_ && !container.monitor.alive() && (!is_standalone(container.record) || is_unwritten()))
      return std::nullopt;
    container.record.set_aside =
        attempts_.set_aside(subject_, fmt::format("container {} ({:.12})", container.record.name, id_), why);
    return container;
  }

 private:
  // Of a container that is set aside, a step that has ended the daemon is left out.
  template <class Work>
  auto step(const char* name, const Work& work) -> decltype(work()) {
    if (is_avoided_ && attempts_.ends(subject_, name) > 0) return Refusal{Errc::failed_precondition, "left out"};
    const auto attempt = attempts_.begin(subject_, name);
    return caught(work);
  }

  // Without this, each replica of a service would have to end the daemon twice.
  bool shares_fault_of_service(const AssignedTask& task) const {
    return attempts_.ends(subject_, kForwardStep) > 0 &&
           attempts_.ends(start_subject(task, id_), kForwardStep) >= Attempts::kEndsMax;
  }

  bool lacks(const char* name) const {
    std::error_code error;
    return !std::filesystem::exists(dir_ + name, error) && !error;
  }

  // A standalone container gets its record before its first monitor.
  bool is_half_made_or_removed() const {
    return lacks("/record.json") && (lacks("/task.pb") || lacks("/conmon.pid") || !lacks(kRemovedRecord));
  }

  // What a power failure leaves of a task's files. Those of a standalone container are flushed.
  bool is_unwritten() const {
    return std::ranges::all_of(std::array{"/record.json", "/task.pb"}, [&](const char* name) {
      const std::optional<std::string> text = read_file(dir_ + name);
      return text ? text->find_first_not_of('\0') == std::string::npos : lacks(name);
    });
  }

  // It counts as running until recover() has looked at its monitor.
  Container without_record(const AssignedTask* task, const std::string& volumes_root) {
    Container container;
    container.dir = dir_;
    container.log.readable = false;
    ContainerRecord& record = container.record;
    record.id = id_;
    record.task_id = task != nullptr ? task->id() : id_;
    record.name = task != nullptr ? task_name(*task) : id_.substr(0, 12);
    if (task != nullptr) record.image = name_of_image(task->spec().container());
    struct stat info = {};
    ::stat(dir_.c_str(), &info);
    record.created.ns = record.started.ns = info.st_mtim.tv_sec * kSecondNs;
    (void)step("processes", [&] { return find_processes(container); });
    (void)step("volumes", [&] { return find_volumes(volumes_root, record.mounts); });
    container.set_phase(Phase::running);
    return container;
  }

  // conmon has the container's id among its arguments, which shows that its pid has not been used again.
  Result<void> find_processes(Container& container) const {
    pid_t monitor = 0, init = 0;
    std::ifstream{dir_ + "/conmon.pid"} >> monitor;
    std::ifstream{dir_ + "/init.pid"} >> init;
    for (const ProcessName& process : processes_naming(id_))
      if (process.pid == monitor) container.monitor = process, container.init = name_process(init);
    return {};
  }

  // The runtime's configuration has the folders of all volumes, also of anonymous ones.
  Result<void> find_volumes(const std::string& volumes_root, std::vector<Mount>& into) const {
    const nlohmann::json config = json_or_null(read_text(dir_ + "/config.json"), kStoredJson);
    for (const nlohmann::json& each : config.at("mounts")) {
      const std::string source = each.value("source", "");
      if (!source.starts_with(volumes_root)) continue;
      const std::string below = source.substr(volumes_root.size());
      Mount& mount = into.emplace_back();
      mount.set_type(Mount::VOLUME);
      mount.set_source(below.substr(0, below.find('/')));
      mount.set_target(each.value("destination", ""));
    }
    return {};
  }

  // A task's container is named <service>.<slot>.<task id>.
  static AssignedTaskPtr task_for(const ContainerRecord& record) {
    auto task = std::make_shared<AssignedTask>();
    task->set_id(record.task_id);
    task->set_service_name(record.name);
    task->mutable_spec()->mutable_container()->set_image(record.image);
    if (record.name.ends_with("." + record.task_id))
      task->set_service_id("unknown");
    else
      task->add_networks()->set_network_id(std::string{kNoNetwork});
    return task;
  }

  const std::string dir_, id_, subject_;
  Attempts& attempts_;
  bool is_avoided_ = false;  // it has ended the daemon too often
};

}  // namespace

std::string start_subject(const AssignedTask& task, const std::string& container_id) {
  if (task.service_id().empty()) return container_subject(container_id);
  return fmt::format("service {} {:x}", task.service_id(), hash_of_version(task));
}

Result<StoredContainers> read_stored_containers(const std::string& data_root, Attempts& attempts) {
  StoredContainers stored;
  const std::string folder = data_root + "/containers";
  std::error_code error;
  for (std::filesystem::directory_iterator entry{folder, error}, end; !error && entry != end; entry.increment(error)) {
    const std::filesystem::file_status status = entry->status(error);
    if (!status_known(status)) break;
    auto container =
        is_directory(status) ? ContainerFolder{entry->path(), attempts}.read(data_root + "/volumes/") : std::nullopt;
    if (container)
      stored.containers.push_back(*std::move(container));
    else
      stored.strays.push_back(entry->path());
  }
  if (error) return Refusal{Errc::fault, "cannot read " + folder + ": " + error.message()};
  std::stable_partition(stored.containers.begin(), stored.containers.end(),
                        [](const Container& each) { return each.record.set_aside.empty(); });
  return stored;
}

}  // namespace skein
