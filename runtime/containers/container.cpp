#include "runtime/containers/container.h"

#include <fcntl.h>
#include <google/protobuf/util/json_util.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <nlohmann/json.hpp>

#include "events/base/boot_id.h"
#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "events/domain/reasons.h"
#include "runtime/containers/standalone_spec.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using nlohmann::json;
namespace pbutil = google::protobuf::util;

constexpr int kFormat = 1;
constexpr const char* kTaskFile = "/task.pb";

json mount_json(const Mount& mount) {
  std::string text;
  CHECK(pbutil::MessageToJsonString(mount, &text).ok());
  return json_or_null(text, kStoredJson);
}

json health_json(const HealthConfig& health) {
  if (health.ByteSizeLong() == 0) return json::object();  // most images; the conversion is slow
  std::string text;
  CHECK(pbutil::MessageToJsonString(health, &text).ok());
  return json_or_null(text, kStoredJson);
}

json to_json(const Container& c) {
  const auto& r = c.record;
  json mounts = json::array();
  for (const auto& mount : r.mounts) mounts.push_back(mount_json(mount));
  json ulimits = json::array();
  for (const Ulimit& limit : r.default_ulimits) ulimits.push_back({limit.name(), limit.soft(), limit.hard()});
  // Without object_t, nlohmann::json would first make an array of each pair.
  return json::object_t{{"format", kFormat},
                        {"id", r.id},
                        {"name", r.name},
                        {"task_id", r.task_id},
                        {"image", r.image},
                        {"image_id", r.image_id},
                        {"argv", r.argv},
                        {"created", r.created.ns},
                        {"started", r.started.ns},
                        {"finished", r.finished.ns},
                        {"exit_code", r.exit_code},
                        {"oom_killed", r.oom_killed},
                        {"error", r.error},
                        {"log_path", r.log_path},
                        {"tty", r.tty},
                        {"address", r.address},
                        {"mounts", mounts},
                        {"env", r.env},
                        {"working_dir", r.working_dir},
                        {"user", r.user},
                        {"hostname", r.hostname},
                        {"shm_bytes", r.shm_bytes},
                        {"default_ulimits", ulimits},
                        {"restarts", r.restart.count},
                        {"stopped_by_hand", r.restart.stopped_by_hand},
                        {"ran_before", r.ran_before},
                        {"phase", static_cast<int>(c.phase)},
                        {"boot_id", boot_id()},
                        {"init", {c.init.pid, c.init.start_time}},
                        {"monitor", {c.monitor.pid, c.monitor.start_time}},
                        {"start_error", c.start_error},
                        {"waits_for_volumes", c.waits_for_volumes},
                        {"netns_path", c.netns_path},
                        {"anonymous_volumes", c.anonymous_volumes},
                        {"log",
                         {{"driver", c.log.driver},
                          {"max_size", c.log.max_size},
                          {"max_file", c.log.max_file},
                          {"compress", c.log.compress},
                          {"readable", c.log.readable},
                          {"spooled", c.log.spooled}}},
                        {"stop_signal", c.stop_signal},
                        {"was_shut_down", c.was_shut_down},
                        {"image_health", health_json(c.image_health)}};
}

ProcessName process_from(const json& pair) { return {pair.at(0).get<pid_t>(), pair.at(1).get<std::uint64_t>()}; }

void record_from(const json& j, ContainerRecord& r) {
  r.id = j.at("id"), r.name = j.at("name"), r.task_id = j.at("task_id"), r.image = j.at("image");
  r.image_id = j.at("image_id"), r.argv = j.at("argv").get<std::vector<std::string>>();
  r.created.ns = j.at("created"), r.started.ns = j.at("started"), r.finished.ns = j.at("finished");
  r.exit_code = j.at("exit_code"), r.oom_killed = j.at("oom_killed"), r.error = j.at("error");
  r.log_path = j.at("log_path"), r.tty = j.at("tty"), r.address = j.at("address");
  r.env = j.at("env").get<std::vector<std::string>>(), r.working_dir = j.at("working_dir");
  r.user = j.at("user"), r.hostname = j.at("hostname");
  r.restart = {j.value("restarts", std::uint64_t{0}), j.value("stopped_by_hand", false), false};
  r.ran_before = j.value("ran_before", false);
  r.shm_bytes = j.value("shm_bytes", std::int64_t{0});
  for (const json& each : j.value("default_ulimits", json::array())) {
    Ulimit& limit = r.default_ulimits.emplace_back();
    limit.set_name(each.at(0).get<std::string>());
    limit.set_soft(each.at(1).get<std::int64_t>());
    limit.set_hard(each.at(2).get<std::int64_t>());
  }
  for (const auto& text : j.at("mounts")) {
    Mount mount;
    if (pbutil::JsonStringToMessage(text.dump(), &mount).ok()) r.mounts.push_back(std::move(mount));
  }
}

Container from_json(const json& j) {
  Container c;
  record_from(j, c.record);
  c.phase = static_cast<Phase>(j.at("phase").get<int>());
  c.init = process_from(j.at("init")), c.monitor = process_from(j.at("monitor"));
  // Process ids and start times repeat in each boot. Records of release 0.2 have no id.
  if (const std::string boot = j.value("boot_id", ""); !boot.empty() && !boot_id().empty() && boot != boot_id())
    c.init.start_time = c.monitor.start_time = 0;
  c.start_error = j.at("start_error"), c.netns_path = j.at("netns_path");
  c.waits_for_volumes = j.value("waits_for_volumes", reasons::waits_for_volumes(c.start_error));
  c.anonymous_volumes = j.at("anonymous_volumes").get<std::vector<std::string>>();
  const auto& log = j.at("log");
  c.log = {log.at("driver"),
           log.at("max_size"),
           log.at("max_file"),
           log.value("compress", false),
           log.value("readable", true),
           log.value("spooled", false)};
  c.stop_signal = j.at("stop_signal");
  c.was_shut_down = j.value("was_shut_down", false);
  (void)pbutil::JsonStringToMessage(j.at("image_health").dump(), &c.image_health);
  c.set_phase(c.phase);
  return c;
}

// The log has what tasks are; of a standalone container nobody else knows.
Flush flush_of(const Container& container) { return is_standalone(container.record) ? Flush::content : Flush::none; }

// One write within a page is done completely or not at all, even if the daemon is killed or the disk is full. It does
// not survive a power cut as a rename would. False: the file is too large for that, or cannot be written.
bool overwrite_small_json(const std::string& path, std::string text) {
  constexpr std::size_t kPageBytesMin = 4096;
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat info = {};
  if (!file || ::fstat(file.get(), &info) != 0) return false;
  const std::size_t size = std::max(text.size(), static_cast<std::size_t>(info.st_size));
  if (size > kPageBytesMin) return false;
  text.resize(size, ' ');
  return ::pwrite(file.get(), text.data(), size, 0) == std::ssize(text);
}

}  // namespace

ContainerInfo Container::info() const {
  ContainerInfo info{record.id, record.started.ns == 0 ? 0 : init.pid, image_health, {}, record.oom_killed};
  if (phase == Phase::ended) info.exit_code = record.exit_code;
  info.was_shut_down = was_shut_down;
  return info;
}

void Container::set_phase(Phase now) {
  phase = now;
  record.running = phase == Phase::running;
  record.pid = record.running ? init.pid : 0;
  record.prepared = has_processes();
}

Result<void> save_task(const Container& container) {
  if (container.record.is_partial) return Refusal{Errc::conflict, container.record.set_aside};
  const ContainerRecord& record = container.record;
  const std::string bytes =
      record.standalone ? stored_task(*record.standalone).SerializeAsString() : record.task->SerializeAsString();
  return replace_file(container.dir + kTaskFile, bytes, flush_of(container));
}

Result<void> save_container(const Container& container) {
  if (container.record.is_partial) return {};
  if (!path_exists(container.dir + kTaskFile)) {
    if (auto saved = save_task(container); !saved) return saved;
  }
  const auto text = to_json(container).dump(1, ' ', false, json::error_handler_t::replace);
  const bool is_running_task = !is_standalone(container.record) && container.phase == Phase::running;
  if (is_running_task && overwrite_small_json(container.dir + "/record.json", text)) return {};
  // The record of a prepared container is followed by that of its start. Flushing the folder covers task.pb, too.
  const bool is_final = is_standalone(container.record) && container.phase != Phase::created;
  return replace_file(container.dir + "/record.json", text, is_final ? Flush::all : flush_of(container));
}

Result<Container> load_record(const std::string& dir) {
  const std::string path = dir + "/record.json";
  const Refusal damaged{Errc::fault, path + " is damaged or missing, or was written by a later version of skein"};
  try {
    const json parsed = json_or_null(read_text(path), kStoredJson);
    if (parsed.at("format") != kFormat) return damaged;
    auto container = from_json(parsed);
    container.dir = dir;
    if (std::string& log = container.record.log_path; !log.empty())  // the data root may have been moved
      log = dir + "/" + log.substr(log.rfind('/') + 1);
    return container;
  } catch (const json::exception&) {
    return damaged;
  }
}

Result<AssignedTaskPtr> load_task(const std::string& dir) {
  auto task = std::make_shared<AssignedTask>();
  if (!task->ParseFromString(read_text(dir + kTaskFile)) || task->id().empty())
    return Refusal{Errc::fault, dir + kTaskFile + " is damaged or missing"};
  return AssignedTaskPtr{std::move(task)};
}

}  // namespace skein
