#include "tools/skein/machine/generic_driver.h"

#include <algorithm>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/text_file.h"
#include "tools/skein/client/port_probe.h"
#include "tools/skein/machine/ssh_client.h"

namespace skein::cli {
namespace {

constexpr std::chrono::seconds kAnswerWithin{15};
constexpr const char* kKeepHostname = "KeepHostname";

Refusal not_ours(const char* what) {
  return {Errc::unimplemented, std::string{"the driver generic does not support "} + what};
}

bool is_address(const std::string& typed) {
  const bool has_port = std::ranges::count(typed, ':') == 1;  // IPv6 addresses have more
  return is_alphanumeric_or(typed, ".-_:%") && !typed.starts_with('-') && !has_port;
}

// The user's key becomes the machine's own, in its folder.
Result<void> take_key(MachineWork& work, const std::string& path) {
  const auto key = read_text_file(path);  // ssh refuses a key with the line ends of Windows
  if (!key) return invalid("--generic-ssh-key: " + key.refusal().text);
  const std::string own = work.folder() + "/id_rsa";
  if (auto kept = replace_file(own, *key); !kept) return kept;
  if (const auto open_half = read_text_file(path + ".pub")) return replace_file(own + ".pub", *open_half);
  return {};
}

Result<std::string> run_there(MachineWork& work, const Driver& driver, const char* command) {
  const auto address = driver.ssh(work);
  if (!address) return address.refusal();
  return SshClient{*address, work.name(), work.folder()}.run_as_root({.command = command});
}

// Differs after each start of the host, be it a computer or a container.
constexpr const char* kReadBoot = "cat /proc/sys/kernel/random/boot_id; cut -d ' ' -f 22 /proc/1/stat";

}  // namespace

std::vector<DriverFlag> GenericDriver::flags() const {
  return {{.name = "generic-ip-address", .variable = "GENERIC_IP_ADDRESS", .help = "IP address of the host"},
          {.name = "generic-ssh-user", .variable = "GENERIC_SSH_USER", .initial = "root", .help = "SSH user"},
          {.name = "generic-ssh-key",
           .variable = "GENERIC_SSH_KEY",
           .help = "Path of the SSH private key; without it, ssh tries your own keys"},
          {.name = "generic-ssh-port",
           .variable = "GENERIC_SSH_PORT",
           .initial = "22",
           .help = "SSH port",
           .kind = DriverFlag::Kind::number},
          {.name = "generic-engine-port",
           .variable = "GENERIC_ENGINE_PORT",
           .initial = "2376",
           .help = "Port of the engine",
           .kind = DriverFlag::Kind::number},
          {.name = "generic-keep-hostname",
           .variable = "GENERIC_KEEP_HOSTNAME",
           .initial = "false",
           .help = "Do not give the host the machine's name",
           .kind = DriverFlag::Kind::boolean}};
}

Result<void> GenericDriver::configure(MachineWork& work, const DriverOptions& options) const {
  const std::string address = options.text("generic-ip-address"), key = options.text("generic-ssh-key");
  if (address.empty()) return invalid("the driver generic needs --generic-ip-address");
  if (!is_address(address))
    return invalid("--generic-ip-address needs an address or a name, without user and port, but was given \"" +
                   address + "\"");
  for (const char* port : {"generic-ssh-port", "generic-engine-port"})
    if (options.number(port) < 1 || options.number(port) > 65535)
      return invalid(std::string{"--"} + port + " needs a number from 1 to 65535");
  Json& fields = work.fields();
  fields["IPAddress"] = address;
  fields["SSHUser"] = options.text("generic-ssh-user");
  fields["SSHPort"] = options.number("generic-ssh-port");
  fields["EnginePort"] = options.number("generic-engine-port");
  fields[kKeepHostname] = options.boolean("generic-keep-hostname");
  fields["SSHKeyPath"] = key.empty() ? "" : "machines/" + work.name() + "/id_rsa";
  return key.empty() ? Result<void>{} : take_key(work, key);
}

Result<void> GenericDriver::check(MachineWork& work) const {
  const auto done = run_there(work, *this, "exit 0");
  return done ? Result<void>{} : done.refusal();
}

Result<void> GenericDriver::create(MachineWork&) const { return {}; }
Result<void> GenericDriver::remove(MachineWork&) const { return {}; }
Result<void> GenericDriver::start(MachineWork&) const { return not_ours("start"); }
Result<void> GenericDriver::stop(MachineWork&) const { return not_ours("stop"); }
Result<void> GenericDriver::kill(MachineWork&) const { return not_ours("kill"); }

Result<void> GenericDriver::restart(MachineWork& work) const {
  const auto before = run_there(work, *this, kReadBoot);
  if (!before) return before.refusal();
  const auto done = run_there(work, *this, "shutdown -r now");
  if (!done && done.refusal().code != Errc::unavailable) return done.refusal();  // the connection may end with the host
  return work.wait_for({.what = "the host's next start"}, [&]() -> Result<void> {
    const auto seen = run_there(work, *this, kReadBoot);
    if (!seen) return seen.refusal();
    return *seen == *before ? Refusal{Errc::unavailable, "it is still going down"} : Result<void>{};
  });
}

Result<MachineState> GenericDriver::state(MachineWork& work) const {
  const auto port = work.fields().value("SSHPort", std::uint16_t{22});
  return answers(work.field("IPAddress"), port, kAnswerWithin) ? MachineState::running : MachineState::stopped;
}

bool GenericDriver::keeps_host_name(MachineWork& work) const { return work.fields().value(kKeepHostname, false); }

Result<std::string> GenericDriver::url(MachineWork& work) const {
  const auto host = ip(work);
  if (!host) return host.refusal();
  return engine_url(*host, std::to_string(work.fields().value("EnginePort", 2376)));
}

}  // namespace skein::cli
