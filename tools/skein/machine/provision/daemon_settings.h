// What skeind on a machine is started with: its skeind.json and its environment. Pure.
#pragma once
#include <string>

#include "tools/skein/machine/machine_record.h"

namespace skein::cli {

// What provisioning has found on a host.
struct HostSurvey {
  std::string machine;             // "x86_64"
  std::string system;              // ID and VERSION_ID of /etc/os-release: "debian 12"
  std::string installed_by;        // "package", "archive", or ""
  std::string name;                // of the host
  std::string version;             // of skeind there; "": there is none
  bool shares_programs = false;    // with this computer: it has the programs that run here
  bool has_docker = false;         // a dockerd runs there
  Json settings = Json::object();  // of skeind.json
};
// From the output of `facts` in host_setup.sh.
HostSurvey parse_facts(const std::string& text);

// `before`, with all that the record and `url` (tcp://ADDRESS:PORT) say.
Json daemon_settings(const MachineRecord& record, const std::string& url, const HostSurvey& before);
// Lines NAME='value', as a shell and systemd read them. invalid: a variable that cannot be written so.
Result<std::string> daemon_environment(const MachineRecord& record);

}  // namespace skein::cli
