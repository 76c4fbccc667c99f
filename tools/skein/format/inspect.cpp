#include "tools/skein/format/inspect.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>
#include <utility>

#include "events/views/aggregates.h"
#include "tools/skein/client/task_containers.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

// Go's encoder writes an empty list as [] and indents by four.
void print_array(Terminal& console, const std::vector<Json>& objects) {
  Json all = Json::array();
  for (const Json& object : objects) all.push_back(object);
  console.out << Printable::json(go_escaped(all.dump(4, ' ', false, Json::error_handler_t::replace))) << '\n';
}

void warn_of_lost_data(Session& session, const Inspector& inspector, const control::Answer& answer) {
  if (!inspector.with_data) return;
  for (const File& file : answer.files())
    if (std::ranges::find(answer.data(), file.id(), &control::ConfigData::config_id) == answer.data().end())
      session.console.err << "WARNING: the data that " << file.spec().name() << " had then has been destroyed\n";
}

}  // namespace

int print_objects(Session& session, const std::vector<Json>& objects, const std::string& format) {
  if (format.empty()) {
    print_array(session.console, objects);
    return kDone;
  }
  const auto form = Template::parse(format == "json" ? "{{json .}}" : format);
  if (!form) return session.complain(form.refusal().text);
  for (const Json& object : objects) {
    const auto text = form->run(object);
    if (!text) return session.complain(text.refusal().text);
    session.console.out.as_it_is(*text) << '\n';
  }
  return kDone;
}

int inspect(Session& session, const InspectFlags& flags, const Inspector& inspector) {
  control::Question question;
  question.set_kind(inspector.kind);
  question.set_with_data(inspector.with_data);
  for (const std::string& name : flags.names) question.add_typed(name);
  if (auto put = flags.read.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  warn_of_lost_data(session, inspector, *answer);
  int code = kDone;
  if (flags.pretty && inspector.pretty) {
    session.console.out << inspector.pretty(*answer);
  } else {
    std::vector<Json> objects = inspector.json(*answer);
    if (inspector.kind == control::NETWORKS && !question.has_at())
      for (Json& network : objects)  // only the Engine API has what this node knows of it: containers, peers, options
        if (Result<Json> whole = session.engine().get("/networks/" + network.value("Id", std::string{})))
          network = *std::move(whole);
    code = print_objects(session, objects, flags.read.format);
  }
  if (inspector.kind != control::SERVICES) return report_missing(session, *answer) ? kFailed : code;
  for (const control::Missing& missing : answer->missing())
    code = session.complain("Error: no such service: " + missing.typed());
  return code;
}

namespace {

// docker goes on to the next kind only when this one does not know the name; not being a manager is such a case.
Result<Json> find_object(EngineClient& engine, const std::string& name, const std::vector<InspectPath>& paths) {
  Refusal why{Errc::not_found, "Error: No such object: " + name};
  for (const InspectPath& path : paths) {
    auto found = engine.get(path.before + name + path.after);
    if (found || paths.size() == 1) return found;
    const Errc code = found.refusal().code;
    if (code != Errc::not_found && code != Errc::unavailable && code != Errc::invalid) return found;
    // The container of a task exists, but its node does not answer.
    if (code == Errc::unavailable && path.kind() == "containers") why = {code, "Error: " + found.refusal().text};
  }
  return why;
}

int inspect_by_engine(Session& session, const InspectFlags& flags, const std::vector<InspectPath>& paths) {
  auto engine = session.engine();
  std::vector<Json> objects;
  std::vector<Refusal> refusals;
  for (const std::string& name : flags.names) {
    const bool has_containers = paths.front().kind() == "containers",
               is_container = has_containers && paths.size() == 1;
    auto found = is_container ? inspect_container(session, name) : find_object(engine, name, paths);
    if (!found && has_containers && !is_container)
      if (Result<Json> of_task = inspect_container(session, name)) found = std::move(of_task);
    if (found)
      objects.push_back(std::move(*found));
    else
      refusals.push_back(found.refusal());
  }
  const int code = print_objects(session, objects, flags.read.format);
  for (const Refusal& refusal : refusals) paths.size() == 1 ? session.fail(refusal) : session.complain(refusal.text);
  return refusals.empty() ? code : kFailed;
}

// Adds the object that has this name at the question's moment, in the order of `paths`. False: there is none.
Result<bool> add_past_object(Session& session, control::Question& question, const std::vector<InspectPath>& paths,
                             std::vector<Json>& into) {
  for (const InspectPath& path : paths) {
    const AggregateRow* row = aggregate_with_plural(path.kind());
    const auto is_of_kind = [&](const auto& each) { return row != nullptr && each->kind == row->listed_as; };
    const auto found = std::ranges::find_if(session.inspectors, is_of_kind);
    if (found == session.inspectors.end()) continue;
    const Inspector& inspector = **found;
    question.set_kind(inspector.kind);
    question.set_with_data(inspector.with_data);
    const auto answer = session.ask(question);
    if (!answer) return answer.refusal();
    question.mutable_at()->set_index(answer->index());
    if (!answer->missing().empty()) {
      const auto code = static_cast<Errc>(answer->missing(0).code());
      if (code == Errc::not_found) continue;
      return Refusal{code, answer->missing(0).text()};
    }
    std::vector<Json> objects = inspector.json(*answer);
    if (objects.empty()) continue;  // the daemon is of a release without this kind
    warn_of_lost_data(session, inspector, *answer);
    for (Json& object : objects) into.push_back(std::move(object));
    return true;
  }
  return false;
}

int inspect_past(Session& session, const InspectFlags& flags, const std::vector<InspectPath>& paths) {
  control::Question question;
  if (auto put = flags.read.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  std::vector<Json> objects;
  std::vector<std::string> missing;
  for (const std::string& name : flags.names) {
    question.clear_typed();
    question.add_typed(name);
    const Result<bool> found = add_past_object(session, question, paths, objects);
    if (!found) return session.fail(found.refusal());
    if (!*found) missing.push_back(name);
  }
  int code = print_objects(session, objects, flags.read.format);
  for (const std::string& name : missing)
    code = session.complain("Error: No such object: " + name +
                            " (at that moment; containers, images and volumes of a node are not in the event log)");
  return code;
}

}  // namespace

void add_engine_inspect(CLI::App& parent, Session& session, const std::vector<InspectPath>& paths) {
  CLI::App* command = parent.add_subcommand("inspect", "Return low-level information");
  const auto flags = std::make_shared<InspectFlags>();
  command->add_option(paths.size() == 1 ? paths.front().kind() : "objects", flags->names)->required();
  command->add_option("-f,--format", flags->read.format, "Format output: json or a Go template");
  if (paths.size() > 1 || aggregate_with_plural(paths.front().kind()) != nullptr) flags->read.add_at(*command);
  command->callback([=, &session] {
    session.action = [=, &session] {
      return flags->read.at ? inspect_past(session, *flags, paths) : inspect_by_engine(session, *flags, paths);
    };
  });
}

void add_inspect(CLI::App& parent, Session& session, const Inspector& inspector) {
  session.inspectors.push_back(std::make_shared<const Inspector>(inspector));
  CLI::App* command = parent.add_subcommand("inspect", "Display detailed information");
  const auto flags = std::make_shared<InspectFlags>();
  command->add_option(lower(control::Kind_Name(inspector.kind)), flags->names)->required();
  if (inspector.pretty)
    command->add_flag("--pretty", flags->pretty, "Print the information in a human friendly format");
  command->add_option("-f,--format", flags->read.format, "Format output: json or a Go template");
  flags->read.add_at(*command);
  command->callback([=, &session] { session.action = [=, &session] { return inspect(session, *flags, inspector); }; });
}

}  // namespace skein::cli
