#include "tools/skein/machine/commands/create_flags.h"

#include <CLI/CLI.hpp>
#include <array>

namespace skein::cli {
namespace {

using Kind = DriverFlag::Kind;

// Names and variables are docker-machine's.
std::vector<DriverFlag> general_flags() {
  return {
      {.name = "driver", .variable = "MACHINE_DRIVER", .initial = "local", .help = "Driver to create the machine with"},
      {.name = "engine-install-url",
       .variable = "MACHINE_DOCKER_INSTALL_URL",
       .help = "URL of a script that installs the engine; without it, Skein is installed in this program's version"},
      {.name = "engine-package",
       .variable = "MACHINE_ENGINE_PACKAGE",
       .help = "Path of the Debian package or the archive of Skein to install"},
      {.name = "engine-opt", .variable = "", .help = "Flag of skeind, name=value; may be repeated", .kind = Kind::list},
      {.name = "engine-insecure-registry",
       .variable = "ENGINE_INSECURE_REGISTRY",
       .help = "Registry to use without TLS; may be repeated",
       .kind = Kind::list},
      {.name = "engine-registry-mirror",
       .variable = "ENGINE_REGISTRY_MIRROR",
       .help = "Registry to ask for images of Docker Hub first; may be repeated",
       .kind = Kind::list},
      {.name = "engine-label",
       .variable = "ENGINE_LABEL",
       .help = "Label of the engine, key=value; may be repeated",
       .kind = Kind::list},
      {.name = "engine-storage-driver", .variable = "ENGINE_STORAGE_DRIVER", .help = "Storage driver of the engine"},
      {.name = "engine-env",
       .variable = "",
       .help = "Environment variable of skeind, NAME=value; may be repeated",
       .kind = Kind::list},
      {.name = "tls-san",
       .variable = "",
       .help = "Further address or name for the server's certificate; may be repeated",
       .kind = Kind::list},
  };
}

constexpr std::array kClassicSwarmSwitches{"--swarm", "--swarm-master", "--swarm-experimental"};
constexpr std::array kClassicSwarmValues{"--swarm-image",    "--swarm-discovery", "--swarm-strategy", "--swarm-opt",
                                         "--swarm-join-opt", "--swarm-host",      "--swarm-addr"};

std::string help_of_flag(const DriverFlag& flag) {
  std::string out = flag.help;
  if (flag.initial[0] != '\0') out += " (default " + std::string{flag.initial} + ")";
  if (flag.variable[0] != '\0') out += " [" + std::string{flag.variable} + "]";
  return out;
}

}  // namespace

void CreateFlags::add(CLI::App& command, const DriverFlag& flag, const char* letter, const std::string& group) {
  const std::string names = letter + ("--" + std::string{flag.name});
  CLI::Option* option = flag.kind == Kind::boolean ? command.add_flag(names, switches_[flag.name], help_of_flag(flag))
                                                   : command.add_option(names, values_[flag.name], help_of_flag(flag));
  if (flag.kind != Kind::boolean) option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  option->group(group);
}

void CreateFlags::add_to(CLI::App& command) {
  for (const DriverFlag& flag : general_flags())
    add(command, flag, std::string_view{flag.name} == "driver" ? "-d," : "", "Options");
  for (const Driver* driver : drivers())
    for (const DriverFlag& flag : driver->flags())
      add(command, flag, "", "Options of the driver " + std::string{driver->name()});
  add_classic_swarm(command);
}

// Scripts still have them. They are not in the help.
void CreateFlags::add_classic_swarm(CLI::App& command) {
  for (const char* name : kClassicSwarmSwitches)
    command.add_flag_callback(name, [this, name] { classic_swarm_ = name; })->group("");
  for (const char* name : kClassicSwarmValues)
    command.add_option_function<std::string>(name, [this, name](const std::string&) { classic_swarm_ = name; })
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
        ->group("");
}

TypedFlags CreateFlags::typed() const {
  TypedFlags out;
  for (const auto& [name, values] : values_)
    if (!values.empty()) out[name] = values;
  for (const auto& [name, value] : switches_)
    if (!value.empty()) out[name] = {value};
  return out;
}

Result<DriverOptions> CreateFlags::general(const FlagSources& sources) const {
  if (!classic_swarm_.empty())
    return invalid(classic_swarm_ +
                   " belongs to the Swarm from before Docker 1.12. Create the machines without it. Then make a swarm "
                   "with the first machine as its manager: skein machine join NODE1 NODE2...");
  auto options = read_options(general_flags(), typed(), sources);
  if (!options) return options;
  for (const char* name : {"engine-label", "engine-env"})  // the engine would refuse them, when the host exists
    for (const std::string& value : options->list(name))
      if (value.find('=') == std::string::npos || value.starts_with('='))
        return invalid(std::string{"--"} + name + " needs NAME=value, but was given \"" + value + "\"");
  return options;
}

Result<DriverOptions> CreateFlags::of_driver(const Driver& driver, const FlagSources& sources) const {
  const std::vector<DriverFlag> own = driver.flags();
  for (const auto& [name, values] : typed()) {
    const auto has_it = [&name = name](const DriverFlag& flag) { return flag.name == name; };
    if (std::ranges::any_of(own, has_it) || std::ranges::any_of(general_flags(), has_it)) continue;
    for (const Driver* other : drivers())
      if (std::ranges::any_of(other->flags(), has_it))
        return invalid("--" + name + " is a flag of the driver " + other->name() + ", but the driver is " +
                       driver.name() + "; type -d " + other->name());
  }
  return read_options(own, typed(), sources);
}

void note_engine_options(MachineRecord& record, const DriverOptions& general) {
  Json& engine = record.engine();
  engine["InstallURL"] = general.text("engine-install-url");
  engine["Package"] = general.text("engine-package");
  engine["ArbitraryFlags"] = general.list("engine-opt");
  engine["InsecureRegistry"] = general.list("engine-insecure-registry");
  engine["RegistryMirror"] = general.list("engine-registry-mirror");
  engine["Labels"] = general.list("engine-label");
  engine["StorageDriver"] = general.text("engine-storage-driver");
  engine["Env"] = general.list("engine-env");
  record.auth()["ServerCertSANs"] = general.list("tls-san");
}

}  // namespace skein::cli
