// secret and config: ls, inspect, create, update, rm.
#include <CLI/CLI.hpp>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>

#include "events/domain/file_versions.h"
#include "events/domain/reasons.h"
#include "events/views/event_targets.h"
#include "tools/skein/commands/aggregate_commands.h"
#include "tools/skein/commands/file_version_commands.h"
#include "tools/skein/commands/list_command.h"
#include "tools/skein/commands/removal.h"
#include "tools/skein/flags/labels.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/pretty.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct FileCreateFlags {
  std::string name, file;
  std::vector<std::string> labels;
  std::string template_driver;
};

Json file_json(const File& file, const std::string* data) {
  Json out = object_head(file);
  Json spec{{"Name", file.spec().name()}, {"Labels", labels_json(file.spec().labels())}};
  if (data) spec["Data"] = base64(*data);
  if (!file.spec().driver().empty()) spec["Driver"] = Json{{"Name", file.spec().driver()}};
  if (!file.spec().templating().empty()) spec["Templating"] = Json{{"Name", file.spec().templating()}};
  out["Spec"] = std::move(spec);
  return out;
}

std::vector<Json> secret_json(const control::Answer& answer) {
  std::vector<Json> out;
  for (const File& file : answer.files()) out.push_back(file_json(file, nullptr));  // never its data
  return out;
}

std::vector<Json> config_json(const control::Answer& answer) {
  std::vector<Json> out;
  for (const File& file : answer.files()) {
    const std::string* data = nullptr;
    for (const control::ConfigData& each : answer.data())
      if (each.config_id() == file.id()) data = &each.data();
    out.push_back(file_json(file, data));
  }
  return out;
}

std::optional<std::string> content_of(std::istream& in) {
  std::string data{std::istreambuf_iterator<char>{in}, {}};
  if (in.bad()) return std::nullopt;
  return data;
}

// "-" is standard input.
Result<std::string> read_content(Session& session, const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  const Refusal bad{Errc::invalid, "error reading content from \"" + path + "\": cannot be read"};
  if (path != "-" && !file) return bad;
  auto data = content_of(path == "-" ? session.console.in : file);
  if (!data) return bad;
  return std::move(*data);
}

Command command_of(const FileCreateFlags& flags, std::string data, bool secret) {
  FileSpec spec;
  spec.set_name(flags.name);
  spec.set_templating(flags.template_driver);
  put_labels(flags.labels, *spec.mutable_labels());
  Command command;
  if (secret) {
    *command.mutable_create_secret()->mutable_spec() = std::move(spec);
    command.mutable_create_secret()->set_data(std::move(data));
  } else {
    *command.mutable_create_config()->mutable_spec() = std::move(spec);
    command.mutable_create_config()->set_data(std::move(data));
  }
  return command;
}

int create(Session& session, const FileCreateFlags& flags, bool secret) {
  auto data = read_content(session, flags.file);
  if (!data) return session.complain(data.refusal().text);
  const auto outcome = session.client->submit(command_of(flags, std::move(*data), secret));
  if (!outcome) return session.fail(outcome.refusal());
  session.console.out << outcome->object_id() << '\n';
  return kDone;
}

Command replacement_of(const File& file, const std::string& data, bool secret) {
  Command command;
  const auto fill = [&](auto& body) {
    body.set_expected_revision(file.revision());
    *body.mutable_spec() = file.spec();
    body.set_has_data(true);
    body.set_data(data);
    body.set_alone(true);
  };
  if (secret) {
    fill(*command.mutable_relabel_secret());
    command.mutable_relabel_secret()->set_secret_id(file.id());
  } else {
    fill(*command.mutable_relabel_config());
    command.mutable_relabel_config()->set_config_id(file.id());
  }
  return command;
}

int replace_content(Session& session, const FileCreateFlags& flags, bool secret) {
  const auto data = read_content(session, flags.file);
  if (!data) return session.complain(data.refusal().text);
  control::Question question;
  question.set_kind(secret ? control::SECRETS : control::CONFIGS);
  question.add_typed(flags.name);
  const auto before = session.ask(question);
  if (!before) return session.fail(before.refusal());
  if (report_missing(session, *before)) return kFailed;
  const File& file = before->files(0);
  if (file.spec().name() != flags.name && flags.name.size() < kPrintedIdSize)  // it may be the name of a removed one
    return session.complain(printable("no {} has the name {}; for {}, type its name, or {} characters of its id",
                                      secret ? "secret" : "config", flags.name, file.spec().name(), kPrintedIdSize));
  const auto outcome = session.client->submit(replacement_of(file, *data, secret));
  if (!outcome && reasons::of(outcome.refusal()) == Detail::only_labels_change)
    return session.complain(outcome.refusal().text + ": other content needs the setting secrets.versions");
  if (!outcome) return session.fail(outcome.refusal());
  if (outcome->index() == 0) {
    session.console.out << printable("{}: unchanged\n", file.spec().name());
    return kDone;
  }
  question.set_typed(0, file.id());
  const auto after = session.ask(question);
  if (!after) return session.fail(after.refusal());
  for (const File& changed : after->files())
    session.console.out << printable("{}: version {}\n", file.spec().name(), file_versions::number_of(changed));
  return kDone;
}

void add_replace(CLI::App& parent, Session& session, bool secret) {
  CLI::App* command = parent.add_subcommand(
      "update", "Make a file, or standard input with -, the new version of a " + parent.get_name());
  const auto flags = std::make_shared<FileCreateFlags>();
  command->add_option("name", flags->name)->required();
  command->add_option("file", flags->file)->required();
  command->callback(
      [=, &session] { session.action = [=, &session] { return replace_content(session, *flags, secret); }; });
}

Command removal_of(const File& file, bool secret) {
  Command command;
  if (secret)
    command.mutable_remove_secret()->set_secret_id(file.id());
  else
    command.mutable_remove_config()->set_config_id(file.id());
  return command;
}

void add_create(CLI::App& parent, Session& session, bool secret) {
  CLI::App* command =
      parent.add_subcommand("create", "Create a " + parent.get_name() + " from a file, or from standard input with -");
  const auto flags = std::make_shared<FileCreateFlags>();
  command->add_option("-l,--label", flags->labels, "Labels")->allow_extra_args(false);
  command->add_option("--template-driver", flags->template_driver, "Template driver");
  command->add_option("name", flags->name)->required();
  command->add_option("file", flags->file)->required();
  command->callback([=, &session] { session.action = [=, &session] { return create(session, *flags, secret); }; });
}

void add_remove(CLI::App& parent, Session& session, bool secret) {
  CLI::App* command = parent.add_subcommand("rm", "Remove one or more " + parent.get_name() + "s")->alias("remove");
  const auto names = std::make_shared<std::vector<std::string>>();
  command->add_option(secret ? "secrets" : "configs", *names)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      return remove_each(session, secret ? control::SECRETS : control::CONFIGS, *names,
                         [secret](const control::Answer& answer) { return removal_of(answer.files(0), secret); });
    };
  });
}

void add_kind(CLI::App& app, Session& session, bool secret) {
  CLI::App* kind = app.add_subcommand(secret ? "secret" : "config", secret ? "Manage secrets" : "Manage configs");
  kind->require_subcommand(1);
  add_list(*kind, session, secret ? control::SECRETS : control::CONFIGS, secret ? secret_rows : config_rows);
  add_inspect(*kind, session,
              {secret ? control::SECRETS : control::CONFIGS, secret ? secret_json : config_json,
               secret ? pretty_secrets : pretty_configs, !secret});
  add_create(*kind, session, secret);
  add_replace(*kind, session, secret);
  add_remove(*kind, session, secret);
  add_file_version_commands(*kind, session, secret);
}

}  // namespace

void add_file_commands(CLI::App& app, Session& session) {
  add_kind(app, session, true);
  add_kind(app, session, false);
}

}  // namespace skein::cli
