#include "runtime/containers/oci/devices.h"

#include <re2/re2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string_view>

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr const char* kDevices = "/dev";
constexpr std::array<std::string_view, 6> kOwnDevices{"/dev/pts",    "/dev/shm",     "/dev/fd",
                                                      "/dev/mqueue", "/dev/console", "/dev/ptmx"};

Refusal no_device(const std::string& path, const std::string& why) {
  return {Errc::invalid, "error gathering device information while adding custom device \"" + path + "\": " + why};
}

void add_below(const std::string& path, std::vector<Device>& into) {
  std::error_code error, ignored;
  const auto options = fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator at{path, options, error}, end; !error && at != end; at.increment(error)) {
    const std::string name = at->path();
    if (std::find(kOwnDevices.begin(), kOwnDevices.end(), name) != kOwnDevices.end() || at->is_symlink(ignored))
      at.disable_recursion_pending();
    else if (auto device = device_at(name))
      into.push_back(std::move(*device));
  }
}

}  // namespace

Result<Device> device_at(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return no_device(path, ::strerror(errno));
  if (!S_ISCHR(info.st_mode) && !S_ISBLK(info.st_mode)) return no_device(path, "not a device node");
  return Device{path,
                S_ISBLK(info.st_mode) ? 'b' : 'c',
                ::major(info.st_rdev),
                ::minor(info.st_rdev),
                info.st_mode & 07777U,
                info.st_uid,
                info.st_gid};
}

Result<std::vector<Device>> devices_below(const std::string& path, const std::string& inside) {
  std::vector<Device> devices;
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) {
    add_below(path, devices);
    if (devices.empty()) return no_device(path, "not a device node");
  } else {
    auto device = device_at(path);
    if (!device) return device.refusal();
    devices.push_back(std::move(*device));
  }
  for (Device& device : devices) device.path.replace(0, path.size(), inside);
  return devices;
}

std::vector<Device> node_devices() {
  std::vector<Device> devices;
  add_below(kDevices, devices);
  return devices;
}

bool is_device_rule(const std::string& typed) { return !device_rule(typed).is_null(); }

nlohmann::json device_rule(const std::string& typed) {
  static const RE2 kRule{R"(([abc]) (\d{1,9}|\*):(\d{1,9}|\*) ([rwm]{1,3}))"};
  std::string type, major_number, minor_number, access;
  if (!RE2::FullMatch(typed, kRule, &type, &major_number, &minor_number, &access)) return {};
  nlohmann::json rule{{"allow", true}, {"type", type}, {"access", access}};
  if (major_number != "*") rule["major"] = std::stoll(major_number);
  if (minor_number != "*") rule["minor"] = std::stoll(minor_number);
  return rule;
}

}  // namespace skein
