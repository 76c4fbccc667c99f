#include "runtime/api/json/containers/run_options_json.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "runtime/api/json/unsupported.h"
#include "runtime/containers/oci/devices.h"
#include "runtime/containers/oci/mounts.h"

namespace skein {
namespace {

constexpr std::int64_t kMemoryMin = 6 << 20;
constexpr std::size_t kCgroupPathBytesMax = 1000;

constexpr std::string_view kPidMode = "PidMode", kIpcMode = "IpcMode";

struct Mode {
  const char* name;
  std::array<std::string_view, 5> values;  // "" stands for Docker's default
  const char* kind;                        // as Docker's refusal calls it
};
constexpr std::array kModes{Mode{"PidMode", {"host"}, "PID"},
                            Mode{"IpcMode", {"private", "shareable", "none", "host"}, "IPC"},
                            Mode{"UTSMode", {"host"}, "UTS"}, Mode{"UsernsMode", {"host"}, "user namespace"},
                            Mode{"CgroupnsMode", {"private", "host"}, "cgroup namespace"}};

bool is_cpu_list(const std::string& text) {
  static const RE2 kCpuList{R"(\d+(-\d+)?(,\d+(-\d+)?)*)"};
  return RE2::FullMatch(text, kCpuList);
}

bool is_cgroup_path(const std::string& text) {
  static const RE2 kUnsafeInPath{R"([[:cntrl:]]|(^|/)\.\.(/|$))"};
  return text.size() <= kCgroupPathBytesMax && !RE2::PartialMatch(text, kUnsafeInPath);
}

class RunOptionsReading {
 public:
  RunOptionsReading(const JsonReader& config, const JsonReader& host) : config_{config}, host_{host} {}

  nlohmann::json run() {
    read_cpus();
    read_memory();
    read_modes();
    read_cgroup_parent();
    read_texts();
    read_devices();
    read_throttles();
    read_maps();
    return std::move(out_);
  }

 private:
  std::int64_t number(const char* key) {
    const std::int64_t value = host_.integer(key);
    if (value != 0) out_[key] = value;
    return value;
  }

  void read_cpus() {
    if (number("CpuShares") < 0) host_.complain("CpuShares: shares cannot be negative");
    const std::int64_t period = number("CpuPeriod"), quota = number("CpuQuota");
    if (host_.integer("NanoCpus") > 0 && (period != 0 || quota != 0))
      host_.complain("Conflicting options: Nano CPUs and CPU Period or CPU Quota cannot both be set");
    if (period != 0 && (period < 1000 || period > 1'000'000))
      host_.complain("CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)");
    if (quota > 0 && quota < 1000) host_.complain("CPU cfs quota can not be less than 1ms (i.e. 1000)");
    for (const char* key : {"CpusetCpus", "CpusetMems"}) {
      const std::string list = host_.text(key);
      if (list.empty()) continue;
      if (!is_cpu_list(list)) host_.complain("Invalid value " + list + " for " + key);
      out_[key] = list;
    }
  }

  void read_memory() {
    const std::int64_t limit = host_.integer("Memory"), reserved = number("MemoryReservation");
    const std::int64_t swap = host_.integer("MemorySwap");
    if (limit > 0 && limit < kMemoryMin) host_.complain("Minimum memory limit allowed is 6MB");
    if (reserved > 0 && reserved < kMemoryMin) host_.complain("Minimum memory reservation allowed is 6MB");
    if (limit > 0 && reserved > limit)
      host_.complain("Minimum memory limit can not be less than memory reservation limit, see usage");
    if (limit > 0 && swap > 0 && swap < limit)
      host_.complain("Minimum memoryswap limit should be larger than memory limit, see usage");
    if (limit <= 0 && swap > 0)
      host_.complain("You should always set the Memory limit when using Memoryswap limit, see usage");
    if (limit > 0 && swap != 0) out_["MemorySwap"] = swap;
    if (host_.flag("OomKillDisable")) out_["OomKillDisable"] = true;
    const std::int64_t swappiness = host_.has("MemorySwappiness") ? host_.integer("MemorySwappiness") : -1;
    if (swappiness == -1) return;
    if (swappiness < 0 || swappiness > 100)
      host_.complain("Invalid value: " + std::to_string(swappiness) + ", valid memory swappiness range is 0-100");
    out_["MemorySwappiness"] = swappiness;
  }

  void read_modes() {
    for (const Mode& mode : kModes) {
      const std::string value = host_.text(mode.name);
      if (value.empty()) continue;
      const bool shares = value.starts_with("container:") && (mode.name == kPidMode || mode.name == kIpcMode);
      if (!shares && std::find(mode.values.begin(), mode.values.end(), value) == mode.values.end())
        host_.complain(std::string{"invalid "} + mode.kind + " mode: " + value);
      out_[mode.name] = value;
    }
    if (host_.text("UTSMode") == "host" && !(config_.text("Hostname") + config_.text("Domainname")).empty())
      host_.complain("conflicting options: hostname and the UTS mode");
    if (host_.flag("Privileged")) out_["Privileged"] = true;
  }

  void read_cgroup_parent() {
    const std::string parent = host_.text("CgroupParent");
    if (parent.empty()) return;
    if (!is_cgroup_path(parent))
      host_.complain("CgroupParent must be a path of at most 1000 bytes, without \"..\" and control characters");
    out_["CgroupParent"] = parent;
  }

  void read_texts() {
    for (const char* key : {"AttachStdin", "AttachStdout", "AttachStderr"})
      if (config_.flag(key)) out_[key] = true;
    if (const std::string name = config_.text("Domainname"); !name.empty()) out_["Domainname"] = name;
    for (const char* key : {"ContainerIDFile", "VolumeDriver", "Isolation", "Runtime"})
      if (const std::string value = host_.text(key); !value.empty()) out_[key] = value;
    for (const char* key : {"Binds", "MaskedPaths", "ReadonlyPaths", "SecurityOpt"})
      if (host_.has(key)) out_[key] = host_.texts(key);
  }

  // "/dev/x:/dev/y:rwm"; the client adds "rwm" if no access was typed.
  void read_devices() {
    for (const JsonReader& each : host_.objects("Devices")) {
      if (asks_for_nothing(each.document())) continue;
      const std::string on_host = each.text("PathOnHost"), inside = each.text("PathInContainer");
      const std::string access = each.text("CgroupPermissions");
      if (!on_host.starts_with('/')) each.complain("Devices: \"" + on_host + "\" is not an absolute path");
      out_["Devices"].push_back({{"PathOnHost", on_host},
                                 {"PathInContainer", inside.empty() ? on_host : inside},
                                 {"CgroupPermissions", access.empty() ? "rwm" : access}});
      if (access.find_first_not_of("rwm") != std::string::npos) each.complain("invalid device mode: " + access);
    }
    for (const std::string& rule : host_.texts("DeviceCgroupRules")) {
      if (!is_device_rule(rule)) host_.complain("invalid device cgroup rule format: '" + rule + "'");
      out_["DeviceCgroupRules"].push_back(rule);
    }
  }

  void read_throttles() {
    for (const char* key : {"BlkioDeviceReadBps", "BlkioDeviceWriteBps", "BlkioDeviceReadIOps", "BlkioDeviceWriteIOps"})
      for (const JsonReader& each : host_.objects(key))
        if (!asks_for_nothing(each.document()))
          out_[key].push_back({{"Path", each.text("Path")}, {"Rate", each.natural("Rate")}});
  }

  void read_maps() {
    for (const JsonReader& mount : host_.objects("Mounts"))
      if (mount.object("BindOptions").flag("ReadOnlyNonRecursive"))
        out_["ReadOnlyNonRecursive"].push_back(mount_target(mount.text("Target")));
    for (const std::string& target : config_.keys("Volumes")) out_["Volumes"][target] = nlohmann::json::object();
    for (const char* key : {"Annotations", "Tmpfs"}) {
      Labels pairs;
      host_.labels(key, &pairs);
      for (const Label& pair : pairs) out_[key][pair.key()] = pair.value();
    }
    if (out_.contains("Annotations") && out_["Annotations"].contains(""))
      host_.complain("invalid Annotations: the empty string is not permitted as an annotation key");
    const nlohmann::json* size = host_.find("ConsoleSize");
    if (size == nullptr || !size->is_array() || size->size() != 2) return;
    if ((*size)[0].is_number_unsigned() && (*size)[1].is_number_unsigned() && (*size)[0] != 0)
      out_["ConsoleSize"] = *size;
  }

  const JsonReader &config_, &host_;
  nlohmann::json out_ = nlohmann::json::object();
};

}  // namespace

nlohmann::json run_options_from_json(const JsonReader& config, const JsonReader& host) {
  return RunOptionsReading{config, host}.run();
}

}  // namespace skein
