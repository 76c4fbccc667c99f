#include "runtime/containers/processes/cgroups.h"

#include <sys/statfs.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <thread>

#include "events/base/files.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr long kCgroup2Magic = 0x63677270;  // CGROUP2_SUPER_MAGIC, statfs(2)
constexpr int kFreezeLooksMax = 1000;
constexpr std::chrono::milliseconds kFreezeLookEvery{2};

bool is_cgroup2(const std::string& path) {
  struct statfs info = {};
  return ::statfs(path.c_str(), &info) == 0 && info.f_type == kCgroup2Magic;
}

// The number after `key ` in a file of "key value" lines.
std::uint64_t value_of(const std::string& text, const std::string& key) {
  std::istringstream words{text};
  for (std::string name, value; words >> name >> value;) {
    if (name == key) return std::strtoull(value.c_str(), nullptr, 10);
  }
  return 0;
}

// Controllers are written one by one: one that the kernel lacks must not cost us the others.
void enable_controllers(const std::string& dir) {
  for (const char* name : {"+cpu", "+memory", "+pids", "+io"}) {
    std::ofstream file{dir + "/cgroup.subtree_control"};
    file << name << std::flush;
  }
}

}  // namespace

Result<Cgroups> Cgroups::detect(std::string parent, std::string mount) {
  Cgroups found;
  found.parent_ = std::move(parent);
  found.mount_ = std::move(mount);
  std::error_code ignored;
  if (is_cgroup2(found.mount_)) {
    found.mode_ = CgroupMode::v2;
    found.swap_accounting_ = fs::exists("/proc/swaps", ignored);
  } else if (fs::is_directory(found.mount_ + "/memory", ignored)) {
    found.mode_ = is_cgroup2(found.mount_ + "/unified") ? CgroupMode::hybrid : CgroupMode::v1;
    found.swap_accounting_ = fs::exists(found.mount_ + "/memory/memory.memsw.limit_in_bytes", ignored);
  } else {
    return Refusal{Errc::fault, "no cgroup hierarchy is mounted on " + found.mount_};
  }
  return found;
}

Cgroups Cgroups::with_parent(const std::string& parent) const {
  Cgroups other = *this;
  if (parent.empty()) return other;
  other.parent_ = (fs::path{parent_} / parent).lexically_normal();
  if (other.parent_.ends_with('/')) other.parent_.pop_back();
  return other;
}

Result<void> Cgroups::prepare_parent() const {
  if (mode_ != CgroupMode::v2) return {};
  std::string at = mount_;
  enable_controllers(at);
  for (const auto& part : fs::path{parent_}.relative_path()) {
    at += "/" + part.string();
    std::error_code error;
    fs::create_directory(at, error);
    if (error) return Refusal{Errc::fault, "cannot create cgroup " + at + ": " + error.message()};
    enable_controllers(at);
  }
  // A controller that the system does not have is a warning of `docker info`, as with dockerd.
  const auto offered = read_file(mount_ + "/cgroup.controllers").value_or("");
  const auto enabled = read_file(at + "/cgroup.subtree_control").value_or("");
  for (const std::string name : {"memory", "pids"})
    if (offered.find(name) != std::string::npos && enabled.find(name) == std::string::npos)
      return Refusal{Errc::fault, "the " + name + " controller cannot be enabled in cgroup " + at};
  return {};
}

std::string Cgroups::dir(const std::string& controller, const std::string& path) const {
  return mode_ == CgroupMode::v2 ? mount_ + path : mount_ + "/" + controller + path;
}

std::optional<std::string> Cgroups::read(const std::string& container_id, const std::string& controller,
                                         const std::string& file) const {
  return read_file(dir(controller, path_of(container_id)) + "/" + file);
}

std::vector<std::string> Cgroups::folders_of(const std::string& container_id, const std::string& controller) const {
  std::vector<std::string> folders{dir(controller, path_of(container_id))};
  for (std::size_t next = 0; next < folders.size(); ++next) {
    std::error_code gone;
    if (fs::hard_link_count(folders[next], gone) == 2) continue;  // it contains no folder
    for (fs::directory_iterator each{folders[next], gone}; each != fs::directory_iterator{}; each.increment(gone))
      if (each->is_directory(gone)) folders.push_back(each->path());
  }
  return folders;
}

// A line of /proc/self/cgroup is "4:memory:/path", or "0::/path" with v2.
std::string Cgroups::own_folder() const {
  const std::string groups = read_text("/proc/self/cgroup"), mark = mode_ == CgroupMode::v2 ? "0::" : ":memory:";
  const std::size_t at = groups.find(mark);
  const std::string rest = at == std::string::npos ? "" : groups.substr(at + mark.size());
  return dir("memory", rest.substr(0, rest.find('\n')));
}

void Cgroups::lift_limit(const std::string& container_id, const std::string& controller) const {
  const bool cpu_of_v1 = controller == "cpu" && mode_ != CgroupMode::v2;
  const std::string file = cpu_of_v1 ? "cpu.cfs_quota_us" : controller + ".max";
  std::ofstream{dir(controller, path_of(container_id)) + "/" + file} << (cpu_of_v1 ? "-1" : "max");
}

std::uint64_t Cgroups::oom_kills(const std::string& container_id) const {
  const auto* file = mode_ == CgroupMode::v2 ? "memory.events" : "memory.oom_control";
  return value_of(read(container_id, "memory", file).value_or(""), "oom_kill");
}

bool Cgroups::is_frozen(const std::string& container_id) const {
  if (mode_ == CgroupMode::v2) return value_of(read(container_id, "", "cgroup.events").value_or(""), "frozen") == 1;
  return read(container_id, "freezer", "freezer.state").value_or("").starts_with("FROZEN");
}

bool Cgroups::is_thawed(const std::string& container_id) const {
  const char* const file = mode_ == CgroupMode::v2 ? "cgroup.freeze" : "freezer.self_freezing";
  return !read(container_id, "freezer", file).value_or("").starts_with('1');
}

Cgroups::Switch Cgroups::freezer(const std::string& container_id, bool frozen) const {
  const std::string folder = dir("freezer", path_of(container_id));
  if (mode_ == CgroupMode::v2) return {folder + "/cgroup.freeze", frozen ? "1" : "0"};
  return {folder + "/freezer.state", frozen ? "FROZEN" : "THAWED"};
}

Result<void> Cgroups::freeze(const std::string& container_id, bool frozen) const {
  const auto [file, word] = freezer(container_id, frozen);
  const std::string failed = std::string{"cannot "} + (frozen ? "pause" : "unpause") + " container " + container_id;
  for (int look = 0; look < kFreezeLooksMax; ++look) {
    if (!(std::ofstream{file} << word << std::flush)) return Refusal{Errc::fault, failed + ": cannot write " + file};
    if (is_frozen(container_id) == frozen) return {};
    std::this_thread::sleep_for(kFreezeLookEvery);
  }
  return Refusal{Errc::fault,
                 failed + (frozen ? ": a process did not freeze in time; it may wait for CPU time, memory or a disk"
                                  : ": its cgroup is still frozen")};
}

void Cgroups::remove(const std::string& container_id) const { remove_everywhere(path_of(container_id)); }

void Cgroups::remove_parent() const { remove_everywhere(parent_); }

void Cgroups::remove_everywhere(const std::string& path) const {
  if (mode_ == CgroupMode::v2) {
    ::rmdir((mount_ + path).c_str());
    return;
  }
  std::error_code ignored;
  for (const auto& controller : fs::directory_iterator{mount_, ignored}) {
    ::rmdir((controller.path().string() + path).c_str());
  }
}

}  // namespace skein
