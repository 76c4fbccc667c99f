// Provisioner: makes a node that clients reach by TLS out of a host that SSH reaches.
//
// It installs Skein in the version of this program unless it is there, writes certificates and settings, and starts
// skeind. Each part is a step of the machine (MachineWork::step), so a repeated `create` continues where it stopped.
// Any thread, one for each machine. Errors: the step, and the reason from the host.
#pragma once
#include <optional>

#include "tools/skein/machine/driver.h"
#include "tools/skein/machine/machine_certs.h"
#include "tools/skein/machine/provision/daemon_settings.h"
#include "tools/skein/machine/ssh_client.h"

namespace skein::cli {

class Provisioner {
 public:
  Provisioner(MachineWork& work, const Driver& driver, const MachineCerts& certs)
      : work_{work}, driver_{driver}, certs_{certs} {}

  // Carries out the steps that are not done yet.
  Result<void> run();
  // Does these again: all; only what certificates need. `install`: Skein, even if it is there in this version.
  Result<void> repeat(bool install);
  Result<void> renew_certificates();
  // Waits until clients can use the engine, for instance after a start.
  Result<void> wait_for_engine();
  // Makes keys that only this machine accepts, installs them there, and tries them. Writes cert.pem, key.pem, id_rsa
  // and id_rsa.pub to `folder`, which exists.
  Result<void> admit_guest(const std::string& folder);

 private:
  Result<void> wait_for_ssh();
  Result<void> name_host();  // as a step, if it is needed
  Result<void> install();
  Result<bool> run_installer(const std::string& url);     // -> whether Skein is there now
  Result<void> install_own(const HostSurvey& facts);      // the Skein that runs here
  Result<void> install_package(const std::string& path);  // a Debian package or the archive
  Result<void> install_programs(const std::string& folder);
  Result<void> configure_host();  // as a step
  Result<void> configure();
  Result<void> start();
  Result<void> reload();
  // `certificate`: the one that the engine must show; "": any that is valid.
  Result<void> ping_engine(const std::string& certificate = "");
  Result<void> ping_with(ClientTls files);
  Result<void> admit_guest_to_engine(const std::string& folder);
  Result<void> admit_guest_to_ssh(const std::string& folder);
  Result<HostSurvey> read_facts();
  Result<SshClient> ssh();
  // Calls a function of host_setup.sh.
  Result<std::string> call(const std::vector<std::string>& words,
                           std::chrono::seconds limit = std::chrono::seconds{60});
  // Into the folder where host_setup.sh looks for it.
  Result<void> upload(const std::string& path, const char* name);
  std::function<void(const ProgramProgress&)> progress_line() const;

  MachineWork& work_;
  const Driver& driver_;
  const MachineCerts& certs_;
  bool forced_ = false;
  std::optional<HostSurvey> facts_;  // once asked for
};

}  // namespace skein::cli
