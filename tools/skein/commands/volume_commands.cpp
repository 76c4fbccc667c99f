// volume: ls, inspect, create, rm, prune.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/prune_command.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

int list_volumes(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  const auto filters = filters_json(flags.filters);
  if (!filters) return session.misuse(filters.refusal().text);
  const auto answer = session.engine().get("/volumes?filters=" + percent_encode(*filters));
  if (!answer) return session.fail(answer.refusal());
  if (options->quiet) {
    for (const Json& volume : answer->at("Volumes")) session.console.out << go_text(volume["Name"]) << '\n';
    return kDone;
  }
  Listing out{{{"DRIVER", "Driver"},
               {"VOLUME NAME", "Name"},
               {nullptr, "Labels"},
               {nullptr, "Mountpoint"},
               {nullptr, "Scope"}}};
  for (const Json& volume : answer->at("Volumes")) {
    std::string labels;
    if (volume["Labels"].is_object())
      for (const auto& [key, value] : volume["Labels"].items())
        labels += (labels.empty() ? "" : ",") + key + "=" + go_text(value);
    out.add({go_text(volume["Driver"]), go_text(volume["Name"]), labels, go_text(volume["Mountpoint"]),
             go_text(volume["Scope"])});
  }
  return session.show(out, *options);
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
  command->add_option("volume", flags->name);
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
  flags->add_output(*command);
  command->callback([=, &session] { session.action = [=, &session] { return list_volumes(session, *flags); }; });
  add_create_volume(*volume, session);
  add_remove_volume(*volume, session);
  add_prune_command(*volume, session, "volumes");
  add_engine_inspect(*volume, session, {{"/volumes/", ""}});
  add_volume_owner_commands(*volume, session);
}

}  // namespace skein::cli
