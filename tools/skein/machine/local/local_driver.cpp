#include "tools/skein/machine/local/local_driver.h"

#include <unistd.h>

#include <filesystem>

#include "events/base/files.h"
#include "tools/skein/client/subprocess.h"
#include "tools/skein/machine/provision/machine_files.h"

namespace skein::cli {
namespace {

constexpr std::chrono::seconds kHostVerbMax{60};

// Where skein and skeind are; "": in /usr, which the hosts share.
std::string folder_of_programs() {
  std::error_code none;
  const std::string folder = std::filesystem::read_symlink("/proc/self/exe", none).parent_path().string();
  return folder.starts_with("/usr/") ? "" : folder;
}

// Runs a verb of local_host.sh. -> what it printed
Result<std::string> control(MachineWork& work, const char* verb) {
  if (::geteuid() != 0)
    return Refusal{Errc::forbidden, "local machines consist of namespaces, which only root can make; try it with sudo"};
  const std::string script = work.folder() + "/local_host.sh";
  if (auto written = replace_file(script, local_host_script(), Flush::none); !written) return written.refusal();
  const auto ended = run(
      {.words = {"sh", script, verb},
       .variables = {"NAME=" + work.name(), "ADDRESS=" + work.field("IPAddress"), "PROGRAMS=" + folder_of_programs()},
       .limit = kHostVerbMax});
  if (!ended) return ended.refusal();
  if (!ended->in_time) return Refusal{Errc::fault, std::string{"the host did not "} + verb + " in time"};
  if (ended->code != 0) return Refusal{Errc::fault, ended->cause()};
  return last_line(ended->out);
}

Result<void> carry_out(MachineWork& work, const char* verb) {
  const auto done = control(work, verb);
  return done ? Result<void>{} : done.refusal();
}

}  // namespace

Result<void> LocalDriver::configure(MachineWork&, const DriverOptions&) const { return {}; }

Result<void> LocalDriver::check(MachineWork&) const {
  if (::geteuid() != 0)
    return Refusal{Errc::forbidden, "local machines consist of namespaces, which only root can make; try it with sudo"};
  if (!std::filesystem::exists("/usr/sbin/sshd"))
    return Refusal{Errc::failed_precondition, "local machines need an SSH server; type: apt install openssh-server"};
  return {};
}

Result<void> LocalDriver::create(MachineWork& work) const {
  if (const auto key = work.public_key(); !key) return key.refusal();
  if (work.field("IPAddress").empty()) {
    auto address = control(work, "reserve");
    if (!address) return address.refusal();
    work.fields()["IPAddress"] = *address;
    if (auto saved = work.save(); !saved) return saved;
  }
  return start(work);
}

Result<void> LocalDriver::remove(MachineWork& work) const {
  return work.field("IPAddress").empty() ? Result<void>{} : carry_out(work, "remove");
}

Result<void> LocalDriver::start(MachineWork& work) const { return carry_out(work, "start"); }
Result<void> LocalDriver::stop(MachineWork& work) const { return carry_out(work, "stop"); }
Result<void> LocalDriver::kill(MachineWork& work) const { return carry_out(work, "kill"); }

Result<void> LocalDriver::restart(MachineWork& work) const {
  if (auto stopped = stop(work); !stopped) return stopped;
  return start(work);
}

Result<MachineState> LocalDriver::state(MachineWork& work) const {
  const auto told = control(work, "state");
  if (!told) return told.refusal();
  return *told == "running" ? MachineState::running : MachineState::stopped;
}

}  // namespace skein::cli
