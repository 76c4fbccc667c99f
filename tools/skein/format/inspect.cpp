#include "tools/skein/format/inspect.h"

#include <CLI/CLI.hpp>
#include <ostream>

#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

// Go's encoder writes an empty list as [] and indents by four.
void print_array(Terminal& console, const std::vector<Json>& objects) {
  Json all = Json::array();
  for (const Json& object : objects) all.push_back(object);
  console.out << Printable::json(go_escaped(all.dump(4, ' ', false, Json::error_handler_t::replace))) << '\n';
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
  if (auto put = flags.read.put_moment(question, session.console); !put) return session.misuse(put.refusal().text);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  int code = kDone;
  if (flags.pretty && inspector.pretty)
    session.console.out << inspector.pretty(*answer);
  else
    code = print_objects(session, inspector.json(*answer), flags.read.format);
  if (inspector.kind != control::SERVICES) return report_missing(session, *answer) ? kFailed : code;
  for (const control::Missing& missing : answer->missing())
    code = session.complain("Error: no such service: " + missing.typed());
  return code;
}

namespace {

// docker goes on to the next kind only when this one does not know the name; not being a manager is such a case.
Result<Json> find_object(EngineClient& engine, const std::string& name, const std::vector<InspectPath>& paths) {
  for (const InspectPath& path : paths) {
    auto found = engine.get(path.before + name + path.after);
    if (found || paths.size() == 1) return found;
    const Errc code = found.refusal().code;
    if (code != Errc::not_found && code != Errc::unavailable && code != Errc::invalid) return found;
  }
  return Refusal{Errc::not_found, "Error: No such object: " + name};
}

int inspect_by_engine(Session& session, const InspectFlags& flags, const std::vector<InspectPath>& paths) {
  auto engine = session.engine();
  std::vector<Json> objects;
  std::vector<Refusal> refusals;
  for (const std::string& name : flags.names) {
    auto found = find_object(engine, name, paths);
    if (found)
      objects.push_back(std::move(*found));
    else
      refusals.push_back(found.refusal());
  }
  const int code = print_objects(session, objects, flags.read.format);
  for (const Refusal& refusal : refusals) paths.size() == 1 ? session.fail(refusal) : session.complain(refusal.text);
  return refusals.empty() ? code : kFailed;
}

}  // namespace

void add_engine_inspect(CLI::App& parent, Session& session, const std::vector<InspectPath>& paths) {
  CLI::App* command = parent.add_subcommand("inspect", "Return low-level information");
  const auto flags = std::make_shared<InspectFlags>();
  command->add_option(paths.size() == 1 ? paths.front().kind() : "objects", flags->names)->required();
  command->add_option("-f,--format", flags->read.format, "Format output: json or a Go template");
  command->callback(
      [=, &session] { session.action = [=, &session] { return inspect_by_engine(session, *flags, paths); }; });
}

void add_inspect(CLI::App& parent, Session& session, const Inspector& inspector) {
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
