// run, create, start, restart: containers of this node alone, as the engine API makes them.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <filesystem>
#include <memory>
#include <optional>
#include <ostream>

#include "actors/ports/start_failure.h"
#include "events/base/text_encoding.h"
#include "events/domain/reasons.h"
#include "tools/skein/client/exec_session.h"
#include "tools/skein/client/image_pull.h"
#include "tools/skein/flags/flag_values.h"
#include "tools/skein/flags/port_spec.h"
#include "tools/skein/flags/spec_flags.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

struct RunFlags {
  std::string name, memory, cpus;
  std::optional<std::string> entrypoint;
  std::vector<std::string> env, env_files, labels, publish, networks, volumes, hosts;
  bool in = false, tty = false, detach = false, remove = false, only_creates = false;
  Json config = Json::object(), host = Json::object();
};

using Names = std::vector<std::string>;

// Flags whose text goes into the call as it is.
struct Passed {
  const char* flag;
  const char* help;
  const char* key;
  bool host;  // of HostConfig
};
constexpr std::array kTexts{Passed{"-w,--workdir", "Working directory inside the container", "WorkingDir", false},
                            Passed{"-u,--user", "Username or UID", "User", false},
                            Passed{"-h,--hostname", "Container host name", "Hostname", false},
                            Passed{"--stop-signal", "Signal to stop the container", "StopSignal", false}};
constexpr std::array kLists{Passed{"--cap-add", "Add Linux capabilities", "CapAdd", true},
                            Passed{"--cap-drop", "Drop Linux capabilities", "CapDrop", true},
                            Passed{"--dns", "Set custom DNS servers", "Dns", true}};
constexpr std::array kSwitches{
    Passed{"--init", "Run an init inside the container that forwards signals", "Init", true},
    Passed{"--read-only", "Mount the container's root filesystem as read only", "ReadonlyRootfs", true},
    Passed{"-P,--publish-all", "Publish all exposed ports to random ports", "PublishAllPorts", true}};

void add_flags(CLI::App& command, RunFlags& flags) {
  command.set_help_flag("--help", "Print this help message and exit");
  const auto into = [&flags](const Passed& each) { return each.host ? &flags.host : &flags.config; };
  for (const Passed& each : kTexts)
    command.add_option_function<std::string>(
        each.flag, [json = into(each), key = each.key](const std::string& text) { (*json)[key] = text; }, each.help);
  for (const Passed& each : kLists)
    command
        .add_option_function<Names>(
            each.flag, [json = into(each), key = each.key](const Names& texts) { (*json)[key] = texts; }, each.help)
        ->allow_extra_args(false);
  for (const Passed& each : kSwitches)
    command.add_flag_callback(
        each.flag, [json = into(each), key = each.key] { (*json)[key] = true; }, each.help);
  command.add_option("--name", flags.name, "Assign a name to the container");
  command.add_option("--network,--net", flags.networks, "Connect to a network: bridge, host, none or a name")
      ->allow_extra_args(false);
  command.add_option("-v,--volume", flags.volumes, "Bind mount a volume")->allow_extra_args(false);
  command.add_option("--add-host", flags.hosts, "Add a custom host-to-IP mapping (host:ip)")->allow_extra_args(false);
  add_text_option(command, "--entrypoint", flags.entrypoint, "Overwrite the default ENTRYPOINT of the image");
  command.add_option("-m,--memory", flags.memory, "Memory limit")->check(check_not_empty);
  command.add_option("--cpus", flags.cpus, "Number of CPUs")->check(check_not_empty);
  command.add_option("-e,--env", flags.env, "Set environment variables")->allow_extra_args(false);
  command.add_option("--env-file", flags.env_files, "Read in a file of environment variables")->allow_extra_args(false);
  command.add_option("-l,--label", flags.labels, "Set meta data on a container")->allow_extra_args(false);
  command.add_option("-p,--publish", flags.publish, "Publish a container's port(s) to the host")
      ->allow_extra_args(false);
  command.add_flag("-i,--interactive", flags.in, "Keep STDIN open even if not attached");
  command.add_flag("-t,--tty", flags.tty, "Allocate a pseudo-TTY");
  command.add_flag("--rm", flags.remove, "Automatically remove the container when it exits");
  command.prefix_command();  // what follows the image is the container's own
}

// The spec's flags know how a limit is written.
Result<void> put_limits(const RunFlags& flags, Json& host) {
  ServiceSpec spec;
  for (const auto& [flag, text] : {std::pair{"--limit-memory", flags.memory}, std::pair{"--limit-cpu", flags.cpus}})
    if (!text.empty())
      if (auto put = set_spec_flag(spec, flag, text); !put) return put;
  const Resources& limits = spec.task().resources().limits();
  if (limits.memory_bytes() != 0) host["Memory"] = limits.memory_bytes();
  if (limits.nano_cpus() != 0) host["NanoCpus"] = limits.nano_cpus();
  return {};
}

Result<void> put_ports(const RunFlags& flags, Json& host) {
  for (const std::string& typed : flags.publish) {
    const auto ports = parse_port_spec(typed);
    if (!ports) return ports.refusal();
    for (const PortSpec& port : *ports) {
      const std::string protocol = lower(PortConfig::Protocol_Name(port.protocol));
      std::string published = port.published == 0 ? "" : std::to_string(port.published);
      if (port.published_last != port.published) published += "-" + std::to_string(port.published_last);
      host["PortBindings"][fmt::format("{}/{}", port.target, protocol)].push_back(
          Json{{"HostIp", port.address}, {"HostPort", published}});
    }
  }
  return {};
}

Result<void> put_networks(const RunFlags& flags, Json& body, Json& host) {
  for (const std::string& typed : flags.networks) {
    ServiceSpec spec;
    if (auto put = set_spec_flag(spec, "--network", typed); !put) return put;
    const NetworkAttachmentConfig& network = spec.task().networks(0);
    if (!host.contains("NetworkMode")) host["NetworkMode"] = network.target();
    if (flags.networks.size() == 1 && typed == network.target()) break;
    Json& endpoint = body["NetworkingConfig"]["EndpointsConfig"][network.target()] = Json::object();
    for (const std::string& alias : network.aliases()) endpoint["Aliases"].push_back(alias);
    for (const Label& option : network.driver_opts()) endpoint["DriverOpts"][option.key()] = option.value();
  }
  return {};
}

std::string absolute_folder(const std::string& relative) {
  return (std::filesystem::absolute(relative) / "").lexically_normal().parent_path().string();
}

// "/data" is an anonymous volume, and "./data:/data" is relative to the client's folder.
void put_volumes(const RunFlags& flags, Json& body, Json& host) {
  for (const std::string& typed : flags.volumes) {
    const std::size_t colon = typed.find(':');
    if (colon == std::string::npos)
      body["Volumes"][typed] = Json::object();
    else if (typed.starts_with('.'))
      host["Binds"].push_back(absolute_folder(typed.substr(0, colon)) + typed.substr(colon));
    else
      host["Binds"].push_back(typed);
  }
}

Result<Json> body_of(const RunFlags& flags, const Names& words, const Environment& environment) {
  Json body = flags.config;
  Json host = flags.host;
  Names env;
  for (const std::string& path : flags.env_files) {
    const auto lines = read_env_file(path);
    if (!lines) return lines.refusal();
    const Names with_own = with_values(*lines, environment);
    env.insert(env.end(), with_own.begin(), with_own.end());
  }
  for (const std::string& each : flags.env) {  // a name that is not set here takes the image's variable away
    const auto value = each.find('=') == std::string::npos ? environment(each) : std::nullopt;
    env.push_back(value ? each + "=" + *value : each);
  }
  if (auto put = put_limits(flags, host); !put) return put.refusal();
  if (auto put = put_ports(flags, host); !put) return put.refusal();
  if (auto put = put_networks(flags, body, host); !put) return put.refusal();
  put_volumes(flags, body, host);
  for (const std::string& typed : flags.hosts) {
    const auto extra = parse_extra_host(typed);
    if (!extra) return extra.refusal();
    host["ExtraHosts"].push_back(extra->name + ":" + extra->address);
  }
  for (const std::string& label : flags.labels) {
    const auto at = label.find('=');
    body["Labels"][label.substr(0, at)] = at == std::string::npos ? "" : label.substr(at + 1);
  }
  body["Image"] = words.front();
  body["Cmd"] = Names{words.begin() + 1, words.end()};
  body["Env"] = std::move(env);
  body["Tty"] = flags.tty;
  body["OpenStdin"] = flags.in;
  body["AttachStdin"] = body["StdinOnce"] =
      flags.in && (!flags.detach || flags.only_creates);  // the end of the input closes the container's stdin
  if (flags.entrypoint) body["Entrypoint"] = Json::array({*flags.entrypoint});
  host["AutoRemove"] = flags.remove && flags.detach;  // else this client does it, once it knows the exit code
  body["HostConfig"] = std::move(host);
  return body;
}

// The new container's id. An image that is not here is pulled.
Result<std::string> make(Session& session, const RunFlags& flags, const Names& words) {
  const auto body = body_of(flags, words, environment_of(session.console));
  if (!body) return body.refusal();
  const std::string path = "/containers/create?name=" + percent_encode(flags.name);
  auto made = session.engine().post(path, *body);
  if (!made && reasons::of(made.refusal()) == Detail::no_such_image) {
    session.console.err << "Unable to find image '" << words.front() << "' locally\n";
    if (pull_image(session, words.front(), "", &session.console.err) != kDone) return made.refusal();
    made = session.engine().post(path, *body);
  }
  if (!made) return made.refusal();
  for (const Json& warning : made->value("Warnings", Json::array()))
    session.console.err << "WARNING: " << go_text(warning) << '\n';
  return made->at("Id").get<std::string>();
}

// As docker: what could not be made or started is told apart from what ended badly.
int not_begun(Session& session, const Refusal& refusal) {
  session.fail(refusal);
  const int code = exit_code_of_failed_start(refusal.text);
  return code == 126 || code == 127 ? code : kBadUsage;
}

int run_attached(Session& session, const RunFlags& flags, const std::string& id) {
  const std::string path = "/containers/" + id;
  const auto start = [&]() -> Result<void> {
    auto started = session.engine().post(path + "/start");
    if (!started) return started.refusal();
    return {};
  };
  const auto copied = copy_streams(
      session, fmt::format("{}/attach?stream=1&stdout=1&stderr=1&stdin={}", path, flags.in), Json::object(),
      {flags.in, flags.tty, flags.tty ? path + "/resize" : "", start, flags.tty ? "" : path + "/kill?signal="});
  int code = copied ? kDone : not_begun(session, copied.refusal());
  if (copied) {
    const auto ended = session.engine().post(path + "/wait");
    code = ended ? ended->value("StatusCode", 0) : session.fail(ended.refusal());
  }
  if (flags.remove) (void)session.engine().ask({.method = "DELETE", .path = path + "?force=1&v=1"});
  return code;
}

int run_container_command(Session& session, const RunFlags& flags, const Names& words) {
  if (flags.tty && flags.in && ::isatty(STDIN_FILENO) == 0) return session.complain("the input device is not a TTY");
  const auto id = make(session, flags, words);
  if (!id) return not_begun(session, id.refusal());
  if (!flags.detach) return run_attached(session, flags, *id);
  if (auto started = session.engine().post("/containers/" + *id + "/start"); !started)
    return not_begun(session, started.refusal());
  session.console.out << *id << '\n';
  return kDone;
}

int create(Session& session, const RunFlags& flags, const Names& words) {
  const auto id = make(session, flags, words);
  if (!id) return session.fail(id.refusal());
  session.console.out << *id << '\n';
  return kDone;
}

void add_making(CLI::App* command, Session& session, const std::shared_ptr<RunFlags>& flags,
                int (*act)(Session&, const RunFlags&, const Names&)) {
  add_flags(*command, *flags);
  command->callback([=, &session] {
    session.action = [=, &session] {
      if (const auto fault = fault_in_words(*command, {"IMAGE"})) return session.misuse(*fault);
      return act(session, *flags, command->remaining());
    };
  });
}

}  // namespace

void add_run_commands(CLI::App& parent, Session& session) {
  const auto flags = std::make_shared<RunFlags>();
  CLI::App* command = parent.add_subcommand("run", "Create and run a new container from an image, on this node alone");
  command->add_flag("-d,--detach", flags->detach, "Run container in background and print container ID");
  add_making(command, session, flags, run_container_command);
  const auto made = std::make_shared<RunFlags>();
  made->detach = made->only_creates = true;
  add_making(parent.add_subcommand("create", "Create a new container"), session, made, create);
}

}  // namespace skein::cli
