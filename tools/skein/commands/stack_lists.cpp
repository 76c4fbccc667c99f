#include "tools/skein/commands/stack_lists.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "events/views/event_targets.h"
#include "tools/skein/compose/stack_name.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

int list_stacks(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  question.set_kind(control::SERVICES);
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto services = session.ask(question);
  if (!services) return session.fail(services.refusal());
  std::map<std::string, int> counts;
  for (const Service& service : services->services())
    if (const std::string name{stack_in(service.spec().labels())}; !name.empty()) ++counts[name];
  std::vector<std::string> names;
  names.reserve(counts.size());
  for (const auto& [name, count] : counts) names.push_back(name);
  std::ranges::sort(names, natural_less);
  Listing out{{{"NAME", "Name"}, {"SERVICES", "Services"}}};
  for (const std::string& name : names) out.add({name, std::to_string(counts[name])});
  return session.show(out, *options);
}

struct StackListFlags {
  ReadFlags read;
  std::string name;
};

int list_in_stack(Session& session, const StackListFlags& flags, control::Kind kind) {
  if (const auto valid = check_stack_name(flags.name); !valid) return session.complain(valid.refusal().text);
  const auto options = flags.read.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  question.set_kind(control::SERVICES);
  if (auto put = flags.read.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto services = session.ask(question);
  if (!services) return session.fail(services.refusal());
  const RowOptions rows{moment_shown(session, question, *services), flags.read.no_trunc};
  if (question.has_at()) question.mutable_at()->set_index(services->index());
  question.set_kind(kind);
  for (const Service& service : services->services())
    if (stack_in(service.spec().labels()) == flags.name)
      *(kind == control::TASKS ? question.add_of_service() : question.add_typed()) = service.id();
  if (kind == control::TASKS && question.of_service().empty())
    return session.complain("nothing found in stack: " + flags.name);
  if (kind == control::SERVICES && question.typed().empty()) {
    session.console.err << "Nothing found in stack: " << flags.name << '\n';
    return kDone;
  }
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  return session.show(kind == control::TASKS ? task_rows(*answer, rows) : service_rows(*answer), *options);
}

void add_list_in_stack(CLI::App& stack, Session& session, const char* name, const char* help, control::Kind kind) {
  CLI::App* command = stack.add_subcommand(name, help);
  const auto flags = std::make_shared<StackListFlags>();
  command->add_option("--format", flags->read.format, "Format output: table, json or a Go template");
  command->add_flag("-q,--quiet", flags->read.quiet, "Only display IDs");
  command->add_flag("--no-trunc", flags->read.no_trunc, "Do not truncate output");
  flags->read.add_at(*command);
  command->add_option("stack", flags->name)->required();
  command->callback([=, &session] { session.action = [=, &session] { return list_in_stack(session, *flags, kind); }; });
}

}  // namespace

void add_stack_lists(CLI::App& stack, Session& session) {
  CLI::App* ls = stack.add_subcommand("ls", "List stacks");
  const auto flags = std::make_shared<ReadFlags>();
  ls->add_option("--format", flags->format, "Format output: table, json or a Go template");
  flags->add_at(*ls);
  ls->callback([=, &session] { session.action = [=, &session] { return list_stacks(session, *flags); }; });
  add_list_in_stack(stack, session, "ps", "List the tasks in the stack", control::TASKS);
  add_list_in_stack(stack, session, "services", "List the services in the stack", control::SERVICES);
}

}  // namespace skein::cli
