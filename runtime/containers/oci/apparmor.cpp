#include "runtime/containers/oci/apparmor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <fstream>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

constexpr const char* kDefaultProfile = "docker-default";

// Allows everything except changes to the host: its own parts of /proc and /sys, and mounts.
constexpr const char* kRules = R"(
  network,
  deny network alg,
  capability,
  file,
  umount,

  signal (receive) peer=unconfined,
  signal (receive) peer=runc,
  signal (receive) peer=crun,
  signal (send,receive) peer="docker-default",
  ptrace (trace,tracedby,read,readby) peer="docker-default",

  deny @{PROC}/* w,
  deny @{PROC}/{[^1-9/],[^1-9/][^0-9/],[^1-9s/][^0-9y/][^0-9s/],[^1-9/][^0-9/][^0-9/][^0-9/]*}/** w,
  deny @{PROC}/sys/[^k]** w,
  deny @{PROC}/sys/kernel/{?,??,[^s][^h][^m]**} w,
  deny @{PROC}/sysrq-trigger rwklx,
  deny @{PROC}/kcore rwklx,
  deny mount,
  deny /sys/[^f]*/** wklx,
  deny /sys/f[^s]*/** wklx,
  deny /sys/fs/[^c]*/** wklx,
  deny /sys/fs/c[^g]*/** wklx,
  deny /sys/fs/cg[^r]*/** wklx,
  deny /sys/firmware/** rwklx,
  deny /sys/devices/virtual/powercap/** rwklx,
  deny /sys/kernel/security/** rwklx,
}
)";

}  // namespace

bool AppArmor::is_used(const Places& places) { return path_exists(places.kernel) && path_exists(places.parser); }

Result<std::string> AppArmor::profile_for(const Privileges& privileges) {
  const std::string& mode = privileges.apparmor_mode();
  if (mode == "disabled" || !path_exists(places_.kernel)) return std::string{};
  if (mode == "custom") return privileges.apparmor_profile();
  if (!is_used(places_)) return std::string{};
  const auto load = [this] { return is_loaded(kDefaultProfile) ? Result<void>{} : load_default(); };
  if (!is_loaded(kDefaultProfile))
    if (auto loaded = loader_.call(load); !loaded) return loaded.refusal();
  return std::string{kDefaultProfile};
}

// Each line is the name of a profile, a blank and "(enforce)".
bool AppArmor::is_loaded(const std::string& profile) const {
  std::ifstream file{places_.kernel + "/profiles"};
  for (std::string line; std::getline(file, line);)
    if (line.starts_with(profile + " ")) return true;
  return false;
}

// The rules are written for version 3.0 of the language; in later versions, "network" does not include unix sockets.
std::string AppArmor::default_text() const {
  const auto macro = [&](const char* path, const char* line, const char* otherwise = "") {
    return path_exists(places_.macros + path) ? line : otherwise;
  };
  return fmt::format("{}{}profile {} flags=(attach_disconnected,mediate_deleted) {{\n{}{}",
                     macro("/abi/3.0", "abi <abi/3.0>,\n"),
                     macro("/tunables/global", "#include <tunables/global>\n", "@{PROC}=/proc/\n"), kDefaultProfile,
                     macro("/abstractions/base", "  #include <abstractions/base>\n"), kRules);
}

Result<void> AppArmor::load_default() const {
  const std::string text = default_text();
  const UniqueFd file{::memfd_create("apparmor-profile", MFD_CLOEXEC)};
  const bool written = file && ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       ::lseek(file.get(), 0, SEEK_SET) == 0;
  ProcessSpec parser;
  parser.argv = {places_.parser, "-Kr"};
  parser.in_fd = file.get();
  const Result<int> code = written ? run(parser) : Result<int>{-1};
  if (code && *code == 0) return {};
  return Refusal{Errc::fault,
                 fmt::format("AppArmor enabled on system but the {} profile could not be loaded", kDefaultProfile)};
}

}  // namespace skein
