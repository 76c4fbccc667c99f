// Containers of this node: ps, logs, top, stats, start, restart, kill, stop, rm, wait; inspect of whatever has that
// name.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "events/views/aggregates.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/client/task_containers.h"
#include "tools/skein/commands/prune_command.h"
#include "tools/skein/commands/status_command.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/frame_reader.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

using Names = std::vector<std::string>;

struct PsFlags {
  ReadFlags read;
  bool all = false, latest = false, size = false;
  int last = -1;
};

std::string joined(const Json& object, const char* between) {
  std::string out;
  for (const auto& [key, value] : object.items())
    out += (out.empty() ? "" : ",") + key + (std::string_view{between}.empty() ? "" : between + go_text(value));
  return out;
}

std::string ports_of(const Json& ports) {
  std::string out;
  for (const Json& port : ports) {
    if (!out.empty()) out += ", ";
    if (port.value("PublicPort", 0) != 0)
      out += fmt::format("{}:{}->", port.value("IP", std::string{"0.0.0.0"}), port["PublicPort"].get<int>());
    out += fmt::format("{}/{}", port.value("PrivatePort", 0), port.value("Type", std::string{"tcp"}));
  }
  return out;
}

std::string size_of(const Json& container) {
  if (!container.contains("SizeRw")) return "0B";
  return decimal_size(container.value("SizeRw", std::int64_t{0}), 3) + " (virtual " +
         decimal_size(container.value("SizeRootFs", std::int64_t{0}), 3) + ")";
}

void add_row(Listing& out, const Json& container, const ReadFlags& flags, WallTime now) {
  constexpr std::size_t kCommandMax = 20;
  const std::string id = container.value("Id", std::string{});
  std::string command = container.value("Command", std::string{});
  if (!flags.no_trunc) command = shortened(command, kCommandMax);
  const std::int64_t created = container.value("Created", std::int64_t{0}) * 1'000'000'000;
  std::string names;
  for (const Json& name : container.value("Names", Json::array()))
    names += (names.empty() ? "" : ",") + name.get<std::string>().substr(1);
  const Json networks = container.value("NetworkSettings", Json::object()).value("Networks", Json::object());
  std::string mounts;
  for (const Json& mount : container.value("Mounts", Json::array()))
    mounts += (mounts.empty() ? "" : ",") + mount.value("Name", mount.value("Source", std::string{}));
  constexpr std::string_view kIdBegins = "sha256:";
  std::string image = container.value("Image", std::string{});
  if (!flags.no_trunc && image.starts_with(kIdBegins)) image = short_id(image.substr(kIdBegins.size()));
  out.add({flags.no_trunc ? id : short_id(id), image, in_quotes(command),
           human_duration(std::max<std::int64_t>(0, now.ns - created)) + " ago",
           container.value("Status", std::string{}), ports_of(container.value("Ports", Json::array())), names,
           size_of(container), go_time(created), container.value("State", std::string{}),
           joined(container.value("Labels", Json::object()), "="), joined(networks, ""), mounts});
}

int ps(Session& session, const PsFlags& flags) {
  const auto options = flags.read.listing();
  if (!options) return session.complain(options.refusal().text);
  const auto filters = filters_json(flags.read.filters);
  if (!filters) return session.misuse(filters.refusal().text);
  const bool size = flags.size || flags.read.format.find(".Size") != std::string::npos;
  const int limit = flags.latest ? 1 : flags.last;
  const auto containers = session.engine().get(fmt::format("/containers/json?all={}&limit={}&size={}&filters={}",
                                                           flags.all, limit, size, percent_encode(*filters)));
  if (!containers) return session.fail(containers.refusal());
  Listing out{{{"CONTAINER ID", "ID"},
               {"IMAGE", "Image"},
               {"COMMAND", "Command"},
               {"CREATED", "RunningFor"},
               {"STATUS", "Status"},
               {"PORTS", "Ports"},
               {"NAMES", "Names"},
               {flags.size ? "SIZE" : nullptr, "Size"},
               {nullptr, "CreatedAt"},
               {nullptr, "State"},
               {nullptr, "Labels"},
               {nullptr, "Networks"},
               {nullptr, "Mounts"}}};
  for (const Json& container : *containers) add_row(out, container, flags.read, session.console.now());
  return session.show(out, *options);
}

void add_ps(CLI::App& parent, Session& session, const char* name) {
  CLI::App* command = parent.add_subcommand(name, "List containers of this node");
  const auto flags = std::make_shared<PsFlags>();
  flags->read.add_output(*command);
  command->add_flag("--no-trunc", flags->read.no_trunc, "Don't truncate output");
  command->add_flag("-s,--size", flags->size, "Display total file sizes");
  command->add_flag("-a,--all", flags->all, "Show all containers (default shows just running)");
  command->add_flag("-l,--latest", flags->latest, "Show the latest created container");
  command->add_option("-n,--last", flags->last, "Show n last created containers");
  command->callback([=, &session] { session.action = [=, &session] { return ps(session, *flags); }; });
}

// All ports, or the one that was asked for ("80", "80/udp").
int port(Session& session, const std::string& name, std::string wanted) {
  const auto container = session.engine().get("/containers/" + name + "/json");
  if (!container) return session.fail(container.refusal());
  if (!wanted.empty() && wanted.find('/') == std::string::npos) wanted += "/tcp";
  bool found = wanted.empty();
  const Json ports = container->at("NetworkSettings").value("Ports", Json::object());
  for (const auto& [inside, bound] : ports.items()) {
    if (!wanted.empty() && inside != wanted) continue;
    for (const Json& each : bound) {
      found = true;
      session.console.out << (wanted.empty() ? inside + " -> " : "") << go_text(each["HostIp"]) << ':'
                          << go_text(each["HostPort"]) << '\n';
    }
  }
  return found ? kDone : session.complain("Error: No public port '" + wanted + "' published for " + name);
}

void add_port(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("port", "List port mappings or a specific mapping for the container");
  const auto words = std::make_shared<std::pair<std::string, std::string>>();
  command->add_option("container", words->first)->required();
  command->add_option("port", words->second);
  command->callback(
      [=, &session] { session.action = [=, &session] { return port(session, words->first, words->second); }; });
}

// `run` for each name by itself; the names that worked are printed, as docker does.
int each(Session& session, const Names& names,
         const std::function<Result<Json>(EngineClient&, const std::string&)>& run, bool may_be_missing) {
  int code = kDone;
  auto engine = session.engine();
  for (const std::string& name : names) {
    const auto done = run(engine, "/containers/" + name);
    if (!done && may_be_missing && done.refusal().code == Errc::not_found)
      session.fail(done.refusal());
    else if (!done)
      code = session.fail(done.refusal());
    else
      session.console.out << (done->is_object() && done->contains("StatusCode") ? dump(done->at("StatusCode")) : name)
                          << std::endl;
  }
  return code;
}

void add_each(CLI::App* command, Session& session, std::function<Result<Json>(EngineClient&, const std::string&)> run) {
  const auto names = std::make_shared<Names>();
  command->add_option("containers", *names)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      const CLI::Option* force = command->get_option_no_throw("--force");
      return each(session, *names, run, force != nullptr && force->as<bool>());
    };
  });
}

// stop and restart. Without --time, the container's stop timeout applies.
void add_stopping(CLI::App* command, Session& session) {
  const auto query = std::make_shared<std::string>();
  command->add_option_function<int>(
      "-t,--time,--timeout", [query](int seconds) { *query = fmt::format("?t={}", seconds); },
      "Seconds to wait before killing the container");
  add_each(command, session, [query, verb = command->get_name()](EngineClient& engine, const std::string& path) {
    return engine.post(path + "/" + verb + *query);
  });
}

void add_endings(CLI::App& parent, Session& session) {
  const auto signal = std::make_shared<std::string>("KILL");
  CLI::App* kill = parent.add_subcommand("kill", "Kill one or more running containers");
  kill->add_option("-s,--signal", *signal, "Signal to send to the container");
  add_each(kill, session, [signal](EngineClient& engine, const std::string& path) {
    return engine.post(path + "/kill?signal=" + percent_encode(*signal));
  });
  add_stopping(parent.add_subcommand("stop", "Stop one or more running containers"), session);
  add_each(parent.add_subcommand("start", "Start one or more stopped containers"), session,
           [](EngineClient& engine, const std::string& path) { return engine.post(path + "/start"); });
  add_stopping(parent.add_subcommand("restart", "Restart one or more containers"), session);
  const auto force = std::make_shared<bool>(false);
  CLI::App* remove = parent.add_subcommand("rm", "Remove one or more containers");
  remove->add_flag("-f,--force", *force, "Force the removal of a running container (uses SIGKILL)");
  add_each(remove, session, [force](EngineClient& engine, const std::string& path) {
    return engine.ask({.method = "DELETE", .path = fmt::format("{}?force={}", path, *force)});
  });
  add_each(parent.add_subcommand("wait", "Block until containers stop, then print their exit codes"), session,
           [](EngineClient& engine, const std::string& path) { return engine.post(path + "/wait"); });
}

struct ContainerLogFlags {
  std::string container, tail = "all";
  TimeRange time;
  bool follow = false, timestamps = false, details = false;
};

int container_logs(Session& session, const ContainerLogFlags& flags) {
  auto engine = session.engine();
  const auto container = inspect_container(session, flags.container);
  if (!container) return session.fail(container.refusal());
  std::string path = fmt::format("/containers/{}/logs?stdout=1&stderr=1&follow={}&timestamps={}&details={}&tail={}",
                                 container->at("Id").get<std::string>(), flags.follow, flags.timestamps, flags.details,
                                 percent_encode(flags.tail));
  const auto range = time_range(session, flags.time);
  if (!range) return session.refuse(range.refusal());
  path += *range;
  FrameReader frames{session.console};
  const bool tty = container->at("Config").value("Tty", false);
  const auto done = engine.stream({.path = path}, [&](std::string_view bytes) {
    if (tty)
      session.console.out.as_it_is(bytes).flush();
    else
      frames.take(bytes);
    return true;
  });
  return done ? kDone : session.fail(done.refusal());
}

void add_logs(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("logs", "Fetch the logs of a container");
  const auto flags = std::make_shared<ContainerLogFlags>();
  command->add_flag("-f,--follow", flags->follow, "Follow log output");
  command->add_flag("-t,--timestamps", flags->timestamps, "Show timestamps");
  command->add_flag("--details", flags->details, "Show extra details provided to logs");
  command->add_option("-n,--tail", flags->tail, "Number of lines to show from the end of the logs");
  flags->time.add(*command, "logs");
  command->add_option("container", flags->container)->required();
  command->callback([=, &session] { session.action = [=, &session] { return container_logs(session, *flags); }; });
}

int top(Session& session, const Names& words) {
  std::string arguments;
  for (std::size_t i = 1; i < words.size(); ++i) arguments += (i > 1 ? " " : "") + words[i];
  const Result<std::string> id = container_id_of(session, words.front());
  if (!id) return session.fail(id.refusal());
  const auto list = session.engine().get("/containers/" + *id + "/top?ps_args=" + percent_encode(arguments));
  if (!list) return session.fail(list.refusal());
  auto lines = list->at("Processes").get<std::vector<std::vector<std::string>>>();
  lines.insert(lines.begin(), list->at("Titles").get<std::vector<std::string>>());
  constexpr std::size_t kWidthMin = 20, kPadding = 3;  // docker's for this table alone
  const auto width = [](const std::string& cell) { return width_of(Printable{cell}.text()); };
  std::vector<std::size_t> widths(lines.front().size(), kWidthMin);
  for (const auto& line : lines)
    for (std::size_t i = 0; i < line.size() && i < widths.size(); ++i)
      widths[i] = std::max(widths[i], width(line[i]) + kPadding);
  for (const auto& line : lines) {
    for (std::size_t i = 0; i < line.size(); ++i)
      session.console.out << line[i] << std::string(i + 1 < line.size() ? widths[i] - width(line[i]) : 0, ' ');
    session.console.out << '\n';
  }
  return kDone;
}

void add_top(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("top", "Display the running processes of a container")->prefix_command();
  const auto of_cluster = parent.get_parent() == nullptr ? add_cluster_top(*command, session) : nullptr;
  command->callback([=, &session] {
    session.action = [=, &session] {
      if (const std::optional<int> code = of_cluster ? of_cluster() : std::nullopt) return *code;
      if (const auto fault = fault_in_words(*command, {"CONTAINER"})) return session.misuse(*fault);
      return top(session, command->remaining());
    };
  });
}

void add_all(CLI::App& parent, Session& session) {
  add_endings(parent, session);
  add_logs(parent, session);
  add_top(parent, session);
  add_port(parent, session);
  add_run_commands(parent, session);
  add_exec_commands(parent, session);
  add_copy_command(parent, session);
  add_port_forward_command(parent, session);
  add_stats_command(parent, session);
}

}  // namespace

void add_container_commands(CLI::App& app, Session& session) {
  CLI::App* container = app.add_subcommand("container", "Manage containers of this node")->require_subcommand(1);
  add_ps(*container, session, "ls");
  add_all(*container, session);
  add_engine_inspect(*container, session, {{"/containers/", "/json"}});
  add_prune_command(*container, session, "containers");
  add_ps(app, session, "ps");
  add_all(app, session);
  std::vector<InspectPath> paths{{"/containers/", "/json"},
                                 {"/images/", "/json"},
                                 {"/networks/", ""},
                                 {"/volumes/", ""},
                                 {"/services/", "?insertDefaults=true"},
                                 {"/tasks/", ""},
                                 {"/nodes/", ""}};
  for (const AggregateRow& row : aggregate_rows())
    if (row.generic && row.kind != Aggregate::volume) paths.push_back({std::string{"/"} + row.plural + "/", ""});
  add_engine_inspect(app, session, paths);
}

}  // namespace skein::cli
