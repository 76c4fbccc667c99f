// SshClient: runs commands on one machine by the system's `ssh`.
//
// It reads none of the user's configuration, as docker-machine does. The host's key is remembered at first contact, in
// known_hosts in the machine's folder and under the machine's name, so another address is no other host; a key that
// differs later is refused. Any thread.
#pragma once
#include <chrono>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/client/subprocess.h"
#include "tools/skein/machine/driver.h"

namespace skein::cli {

class SshClient {
 public:
  // `machine`: its name; `folder`: that of the machine in the store.
  SshClient(SshAddress address, std::string machine, std::string folder)
      : address_{std::move(address)}, machine_{std::move(machine)}, folder_{std::move(folder)} {}

  struct Call {
    std::string command;       // for the shell there
    std::string input{};       // what it reads; secrets belong here
    std::string input_file{};  // or the file that it reads
    std::chrono::seconds limit{60};
    std::function<void(const ProgramProgress&)> progress{};
  };
  // -> its standard output. unavailable: no connection; unauthenticated: a wrong key on either side; fault: it failed,
  // with the reason that host_setup.sh gave, or the last line that it wrote.
  Result<std::string> run(const Call& call) const;
  // Runs a shell's command as root, by sudo where the user is another one. unauthenticated: sudo does not let them.
  Result<std::string> run_as_root(Call call) const;
  Result<std::string> run_script(const std::string& script,  // likewise
                                 std::chrono::seconds limit = std::chrono::seconds{60}) const;

  // The whole line of `ssh`; without `words` a login shell. They go on unquoted, joined by blanks, as ssh does it.
  std::vector<std::string> line(const std::vector<std::string>& words) const;
  // As a host of ssh_config(5), named as the machine is.
  std::string config_block() const;
  const SshAddress& address() const { return address_; }

 private:
  std::vector<std::string> settings() const;  // "ConnectTimeout=10"
  Refusal explained(const Ended& ended) const;
  Refusal fault_there(const Ended& ended) const;
  SshAddress address_;
  std::string machine_, folder_;
};

// As an argument of a shell.
std::string shell_quoted(const std::string& text);

}  // namespace skein::cli
