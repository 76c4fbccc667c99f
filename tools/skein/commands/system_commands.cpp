// info, version, events, system df.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/commands/prune_command.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/info_text.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/log_status_text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

int info(Session& session, const std::string& format) {
  const auto state = session.client->node_state();
  if (!state) return session.fail(state.refusal());
  auto info = session.engine().get("/info");
  if (!info) return session.fail(info.refusal());
  Json& swarm = (*info)["Swarm"];
  swarm["LeaderID"] = state->leader_id();
  swarm["Index"] = state->index();
  swarm["Term"] = state->term();
  swarm["StateDigest"] = hex(state->state_digest());
  if (state->log().first_index() != 0) swarm["Log"] = log_status_json(state->log());
  if (!format.empty()) return print_objects(session, {*info}, format);
  session.console.out << info_text(*info, *state);
  return kDone;
}

int version(Session& session, const std::string& format) {
  const auto server = session.engine().get("/version");
  if (!server) return session.fail(server.refusal());
  const std::string api = server->value("ApiVersion", std::string{});
  if (!format.empty())
    return print_objects(
        session, {Json{{"Client", {{"Version", SKEIN_VERSION}, {"ApiVersion", api}}}, {"Server", *server}}}, format);
  session.console.out << version_text(*server, api);
  return kDone;
}

void add_shown(CLI::App& parent, Session& session, const char* name, const char* help,
               int (*run)(Session&, const std::string&)) {
  CLI::App* command = parent.add_subcommand(name, help);
  const auto format = std::make_shared<std::string>();
  command->add_option("-f,--format", *format, "Format output: json or a Go template");
  command->callback([=, &session] { session.action = [=, &session] { return run(session, *format); }; });
}

std::string engine_event_text(const Json& event) {
  std::string attributes;
  const Json actor = event.value("Actor", Json::object());
  std::map<std::string, std::string> sorted;
  const Json given = actor.value("Attributes", Json::object());
  for (const auto& [key, value] : given.items()) sorted[key] = go_text(value);
  for (const auto& [key, value] : sorted) attributes += (attributes.empty() ? "" : ", ") + key + "=" + value;
  return fmt::format("{} {} {} {}{}", rfc3339({event.value("timeNano", std::int64_t{0})}),
                     event.value("Type", std::string{}), event.value("Action", std::string{}),
                     actor.value("ID", std::string{}), attributes.empty() ? "" : " (" + attributes + ")");
}

struct EventFlags {
  std::string format;
  TimeRange time;
  std::vector<std::string> filters;
};

Result<std::string> events_path(Session& session, const EventFlags& flags) {
  const auto range = time_range(session, flags.time);
  if (!range) return range.refusal();
  const auto filters = filters_json(flags.filters);
  if (!filters) return filters.refusal();
  return "/events?filters=" + percent_encode(*filters) + *range;
}

int events(Session& session, const EventFlags& flags) {
  const auto path = events_path(session, flags);
  if (!path) return session.refuse(path.refusal());
  const auto form = Template::parse(flags.format == "json" ? "{{json .}}" : flags.format);
  if (!form) return session.complain(form.refusal().text);
  int code = kDone;
  const auto done = session.engine().lines({.path = *path}, [&](const Json& event) {
    const auto text = flags.format.empty() ? Result<std::string>{""} : form->run(event);
    if (!text) return code = session.complain(text.refusal().text), false;
    session.console.out << (flags.format.empty() ? Printable{engine_event_text(event)} : Printable::as_it_is(*text))
                        << std::endl;
    return true;
  });
  return done ? code : session.fail(done.refusal());
}

void add_events(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("events", "Get real time events from the server");
  const auto flags = std::make_shared<EventFlags>();
  flags->time.add(*command, "events");
  command->add_option("--format", flags->format, "Format output: json or a Go template");
  command->add_option("-f,--filter", flags->filters, "Filter output based on conditions provided")
      ->allow_extra_args(false);
  command->callback([=, &session] { session.action = [=, &session] { return events(session, *flags); }; });
}

// One line of `system df`: how many there are, how many are used, what they take and what would come free.
struct DiskLine {
  std::size_t total = 0, active = 0;
  std::int64_t size = 0, reclaimable = 0;
  void add(std::int64_t bytes, bool used) {
    ++total;
    active += used ? 1 : 0;
    size += bytes;
    reclaimable += used ? 0 : bytes;
  }
};

int disk_usage(Session& session, const std::string& format) {
  const auto options = parse_listing(format, false);
  if (!options) return session.complain(options.refusal().text);
  const auto usage = session.engine().get("/system/df");
  if (!usage) return session.fail(usage.refusal());
  DiskLine images, containers, volumes;
  for (const Json& image : (*usage)["Images"]) {
    const std::int64_t shared = std::max<std::int64_t>(image.value("SharedSize", std::int64_t{0}), 0);
    images.add(image.value("Size", std::int64_t{0}) - shared, image.value("Containers", 0) > 0);
  }
  const std::int64_t shared_layers =
      std::max<std::int64_t>(usage->value("LayersSize", std::int64_t{0}) - images.size, 0);
  images.size += shared_layers;
  images.reclaimable += shared_layers;  // as docker counts them
  for (const Json& container : (*usage)["Containers"])
    containers.add(container.value("SizeRw", std::int64_t{0}), container.value("State", std::string{}) == "running");
  for (const Json& volume : (*usage)["Volumes"]) {
    const Json data = volume.value("UsageData", Json::object());
    volumes.add(std::max<std::int64_t>(data.value("Size", std::int64_t{0}), 0), data.value("RefCount", 0) > 0);
  }
  Listing out{{{"TYPE", "Type"},
               {"TOTAL", "TotalCount"},
               {"ACTIVE", "Active"},
               {"SIZE", "Size"},
               {"RECLAIMABLE", "Reclaimable"}}};
  for (const auto& [name, line] : {std::pair{"Images", images}, std::pair{"Containers", containers},
                                   std::pair{"Local Volumes", volumes}, std::pair{"Build Cache", DiskLine{}}}) {
    std::string free = decimal_size(line.reclaimable);
    if (line.size > 0) free += fmt::format(" ({}%)", line.reclaimable * 100 / line.size);
    out.add({name, std::to_string(line.total), std::to_string(line.active), decimal_size(line.size), free});
  }
  if (!format.empty()) return session.show(out, *options);  // scripts get Docker's rows
  const auto state = session.client->node_state();
  const LogStatus log = state ? state->log() : LogStatus{};
  if (log.first_index() == 0) return session.show(out, *options);  // not a manager
  const std::string records = std::to_string(log.records());
  out.add({"Event Log", records, records, decimal_size(static_cast<std::int64_t>(log.file_bytes())), decimal_size(0)});
  const int code = session.show(out, *options);
  session.console.out << '\n' << log_growth_text(log);
  return code;
}

}  // namespace

void add_system_commands(CLI::App& app, Session& session) {
  add_shown(app, session, "info", "Show the state of this node, its swarm and its log", info);
  add_shown(app, session, "version", "Show the version of client and server", version);
  add_events(app, session);
  CLI::App* system = app.add_subcommand("system", "Manage the engine")->require_subcommand(1);
  add_shown(*system, session, "info", "Show the state of this node, its swarm and its log", info);
  add_shown(*system, session, "df", "Show disk usage", disk_usage);
  add_events(*system, session);
  add_prune_command(*system, session, "system");
}

}  // namespace skein::cli
