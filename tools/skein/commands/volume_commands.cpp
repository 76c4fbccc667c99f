// volume: ls, inspect, create, rm, prune.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "runtime/api/json/cluster_volume_json.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/prune_command.h"
#include "tools/skein/commands/volume_requests.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

std::vector<Json> past_volumes_json(const control::Answer& answer) {
  std::vector<Json> volumes;
  for (const ClusterVolume& state : answer.volumes())
    volumes.push_back(cluster_volume_to_json({&state, nullptr, &answer.cluster(), WallTime{answer.at_ns()}}));
  return volumes;
}

Result<Json> volumes_at(Session& session, const control::Question& question, const std::string& typed_filters) {
  const auto filters = parse_volume_filters(typed_filters);
  if (!filters) return filters.refusal();
  auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  answer->set_at_ns(moment_shown(session, question, *answer).ns);
  std::vector<Json> volumes = past_volumes_json(*answer);
  std::erase_if(volumes, [&](const Json& each) { return !cluster_volume_matches(*filters, each); });
  std::sort(volumes.begin(), volumes.end(),
            [](const Json& a, const Json& b) { return text_part(a, "Name") < text_part(b, "Name"); });
  Json out = Json::object();
  out["Volumes"] = std::move(volumes);
  out["Warnings"].push_back("Plain volumes are not listed: the event log has only those of the driver skein.");
  return out;
}

Listing volume_rows(const Json& volumes) {
  const auto is_of_cluster = [](const Json& each) { return each.contains("ClusterVolume"); };
  const bool is_wide = std::any_of(volumes.begin(), volumes.end(), is_of_cluster);
  std::vector<Column> columns{
      {"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}, {nullptr, "Labels"}, {nullptr, "Mountpoint"}, {nullptr, "Scope"}};
  if (is_wide)
    columns.insert(columns.end(),
                   {{"OWNER", "Owner"}, {"COPIES", "Copies"}, {"BACKUP", "Backup"}, {"PROBLEM", "Problem"}});
  Listing out{std::move(columns)};
  for (const Json& volume : volumes) {
    std::string labels;
    if (volume["Labels"].is_object())
      for (const auto& [key, value] : volume["Labels"].items())
        labels += (labels.empty() ? "" : ",") + key + "=" + go_text(value);
    std::vector<Cell> row{go_text(volume["Driver"]), go_text(volume["Name"]), labels, go_text(volume["Mountpoint"]),
                          go_text(volume["Scope"])};
    if (is_wide) {
      for (const char* key : {"skein.owner", "skein.copies", "skein.backup", "skein.problem"})
        row.emplace_back(is_of_cluster(volume) ? text_part(volume["Labels"], key) : std::string{});
      if (!row.back().text.empty()) row.back().style = Style::bad;
    }
    out.add(std::move(row));
  }
  return out;
}

int list_volumes(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  const auto filters = filters_json(flags.filters);
  if (!filters) return session.misuse(filters.refusal().text);
  control::Question question;
  question.set_kind(control::VOLUMES);
  if (auto moment = flags.put_moment(question, session); !moment) return session.misuse(moment.refusal().text);
  const Result<Json> answer = flags.at ? volumes_at(session, question, *filters)
                                       : session.engine().get("/volumes?filters=" + percent_encode(*filters));
  if (!answer) return session.fail(answer.refusal());
  for (const Json& warning : part(*answer, "Warnings")) session.console.err << go_text(warning) << '\n';
  if (!options->quiet) return session.show(volume_rows(answer->at("Volumes")), *options);
  for (const Json& volume : answer->at("Volumes")) session.console.out << go_text(volume["Name"]) << '\n';
  return kDone;
}

Json pairs_of(const std::vector<std::string>& typed) {
  Json out = Json::object();
  for (const std::string& each : typed) {
    const auto at = each.find('=');
    out[each.substr(0, at)] = at == std::string::npos ? "" : each.substr(at + 1);
  }
  return out;
}

void add_create_volume(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("create", "Create a volume");
  struct Flags {
    std::string name, driver = "local";
    std::vector<std::string> options, labels;
  };
  const auto flags = std::make_shared<Flags>();
  command->add_option("-d,--driver", flags->driver, "Specify volume driver name");
  command->add_option("-o,--opt", flags->options, "Set driver specific options")->allow_extra_args(false);
  command->add_option("--label", flags->labels, "Set metadata for a volume")->allow_extra_args(false);
  command->add_option("--name", flags->name, "The name, in place of the argument")
      ->excludes(command->add_option("volume", flags->name));
  command->callback([=, &session] {
    session.action = [=, &session] {
      const auto made = session.engine().post("/volumes/create", Json{{"Name", flags->name},
                                                                      {"Driver", flags->driver},
                                                                      {"DriverOpts", pairs_of(flags->options)},
                                                                      {"Labels", pairs_of(flags->labels)}});
      if (!made) return session.fail(made.refusal());
      session.console.out << go_text(made->at("Name")) << '\n';
      return kDone;
    };
  });
}

void add_remove_volume(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("rm", "Remove one or more volumes")->alias("remove");
  const auto names = std::make_shared<std::vector<std::string>>();
  const auto force = std::make_shared<bool>(false);
  command->add_flag("-f,--force", *force, "Force the removal of one or more volumes");
  command->add_option("volumes", *names)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      int code = kDone;
      for (const std::string& name : *names) {
        const auto gone =
            session.engine().ask({.method = "DELETE", .path = fmt::format("/volumes/{}?force={}", name, *force)});
        if (!gone)
          code = session.fail(gone.refusal());
        else
          session.console.out << name << '\n';
      }
      return code;
    };
  });
}

}  // namespace

void add_volume_commands(CLI::App& app, Session& session) {
  CLI::App* volume = app.add_subcommand("volume", "Manage volumes")->require_subcommand(1);
  CLI::App* command = volume->add_subcommand("ls", "List volumes");
  const auto flags = std::make_shared<ReadFlags>();
  flags->add_list(*command);
  command->callback([=, &session] { session.action = [=, &session] { return list_volumes(session, *flags); }; });
  add_create_volume(*volume, session);
  add_remove_volume(*volume, session);
  add_prune_command(*volume, session, "volumes");
  add_engine_inspect(*volume, session, {{"/volumes/", ""}});
  session.inspectors.push_back(std::make_shared<const Inspector>(Inspector{control::VOLUMES, past_volumes_json, {}}));
  add_volume_owner_commands(*volume, session);
  add_volume_change_commands(*volume, session);
  add_volume_snapshot_commands(*volume, session);
}

}  // namespace skein::cli
