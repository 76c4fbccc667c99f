#include "tools/skein/commands/log_erase.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/proto/erasure.pb.h"
#include "runtime/api/json/record_json.h"
#include "tools/skein/flags/hidden_line.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kErasePoll{100};
constexpr std::size_t kEraseIdChars = 12;

struct EraseFlags {
  std::vector<std::string> services, stacks, tasks, accesses;
  bool only_output = false, yes = false, dry_run = false;
  std::string wait = "5m";
  std::string format;
};

std::string erase_count(std::uint64_t count, const char* thing) {
  return fmt::format("{} {}{}", count, thing, count == 1 ? "" : "s");
}

std::string erase_list(const google::protobuf::RepeatedPtrField<std::string>& texts, std::size_t chars) {
  std::string list;
  for (const std::string& text : texts) list += (list.empty() ? " (" : ", ") + text.substr(0, chars);
  return list.empty() ? list : list + ")";
}

bool erases_something(const ServiceErasure& service) {
  return service.on_nodes() || service.specs() + service.stored_specs() + service.outputs() + service.errors() +
                                       service.accesses() + service.removed_tasks() >
                                   0;
}

void print_service_erasure(Terminal& console, const ServiceErasure& service) {
  const bool keeps = service.current() + service.in_use() + service.not_hidden() > 0 || !service.kept_tasks().empty();
  if (!erases_something(service) && !keeps && service.erased_before() == 0) return;
  const auto line = [&console](bool applies, const char* word, const std::string& text) {
    if (applies) console.out << printable("  {:<7}{}\n", word, text);
  };
  const std::uint64_t specs = service.specs() + service.stored_specs();
  if (service.service_id().empty())
    console.out << "logged accesses\n";
  else
    console.out << printable("service {} ({}{})\n", service.name(), service.service_id().substr(0, kEraseIdChars),
                             service.removed() ? ", removed" : "");
  line(specs > 0, "erase",
       "the values of " + erase_count(specs, "spec") + erase_list(service.erased_names(), std::string::npos));
  line(service.ends_rollback(), "", "the previous spec is among them, so the service cannot be rolled back");
  line(service.outputs() > 0, "erase", "the logged output of " + erase_count(service.outputs(), "failed task"));
  line(service.errors() > 0, "erase", erase_count(service.errors(), "error") + " of tasks");
  line(service.on_nodes(), "erase", "all output of the chosen tasks on their nodes, also of running ones");
  line(service.accesses() > 0, "erase", "the programs and refusals in " + erase_count(service.accesses(), "record"));
  line(service.removed_tasks() > 0, "remove",
       erase_count(service.removed_tasks(), "ended task") + ", whose containers have these values");
  line(service.erased_before() > 0, "done", erase_count(service.erased_before(), "record") + " erased before");
  line(service.current() > 0, "keep",
       "the values of the current spec" + erase_list(service.current_names(), std::string::npos) +
           "; to erase them, update or remove the service first");
  line(!service.kept_tasks().empty(), "CANNOT",
       "remove the containers of ended tasks that the service still needs" +
           erase_list(service.kept_tasks(), kEraseIdChars) +
           "; wait for an update to end, replace them with \"service update --force\", or remove the service");
  line(service.in_use() > 0, "CANNOT",
       "erase " + erase_count(service.in_use(), "spec") + " of tasks that have not ended" +
           erase_list(service.running_tasks(), kEraseIdChars) +
           "; try again when the update has ended, after \"service update --force\", or when their node is back or "
           "removed");
  line(service.not_hidden() > 0, "CANNOT",
       fmt::format("erase all values in {} written with an earlier release, or with values.hide off (the last is {}): "
                   "proofs cover "
                   "them. Only a retention (log.keep-age, log.keep-size) removes them",
                   erase_count(service.not_hidden(), "record"), service.last_not_hidden()));
}

bool has_finished_erasing(const ManagerErasure& manager, std::uint64_t erasure) {
  return manager.finished() >= erasure;
}

// Does not wait for managers and nodes that cannot be reached.
Result<void> wait_for_erasure(Session& session, std::int64_t wait_ns, EraseReport& report) {
  const std::int64_t end_ns = session.console.now().ns + wait_ns;
  const auto is_at_work = [&report](const ManagerErasure& manager) {
    return manager.reachable() && !has_finished_erasing(manager, report.last_erasure());
  };
  while ((std::ranges::any_of(report.managers(), is_at_work) ||
          std::ranges::any_of(report.nodes(), &ManagerErasure::reachable)) &&
         session.console.now().ns < end_ns) {
    session.console.pause(kErasePoll);
    const Result<EraseReport> now = session.client->plan_erasure({});
    if (!now) return now.refusal();
    *report.mutable_managers() = now->managers();
    *report.mutable_nodes() = now->nodes();
  }
  return {};
}

// Returns what is not done, for the last line.
std::vector<std::string> erasure_shortfalls(const EraseReport& report) {
  std::vector<std::string> texts;
  std::uint64_t records = 0, tasks = 0, current = 0, past = 0;
  for (const ServiceErasure& service : report.services()) {
    records += service.in_use() + service.not_hidden();
    tasks += static_cast<std::uint64_t>(service.kept_tasks_size());
    current += service.current();
    if (service.service_id().empty()) continue;
    past +=
        service.specs() + service.stored_specs() + service.erased_before() + service.in_use() + service.not_hidden();
  }
  if (records > 0) texts.push_back("values stay in " + erase_count(records, "record") + " that cannot be erased");
  if (tasks > 0) texts.push_back("values stay in the containers of " + erase_count(tasks, "ended task"));
  if (current > 0 && past == 0)
    texts.emplace_back("the current spec still has all values; replace the value first, or add --only-output");
  if (report.lacks_level())
    texts.emplace_back("output stays on the nodes until all managers are upgraded; then erase again");
  for (const ManagerErasure& node : report.nodes())
    texts.push_back("node " + node.hostname() +
                    (node.reachable()
                         ? " is still erasing output; its daemon's log says if it cannot"
                         : " is down or runs an earlier release, and erases output when it is back and upgraded"));
  for (const ManagerErasure& manager : report.managers())
    if (!has_finished_erasing(manager, report.last_erasure()))
      texts.push_back("manager " + (manager.hostname().empty() ? manager.node_id() : manager.hostname()) +
                      (manager.reachable() ? " is still erasing; its daemon's log says if it cannot"
                                           : " cannot be reached, and erases its copy when it is back"));
  return texts;
}

int end_erasure(Session& session, const EraseReport& report, bool json) {
  const std::vector<std::string> shortfalls = erasure_shortfalls(report);
  const auto was_erased = [](const ServiceErasure& service) { return service.erased_before() > 0; };
  const bool any = !report.logged().empty() || std::ranges::any_of(report.services(), was_erased);
  if (json) {
    session.console.out << Printable::json(message_to_json(report).dump(-1, ' ', false, Json::error_handler_t::replace))
                        << '\n';
  } else {
    if (!report.logged().empty())
      session.console.out << printable("The erasure is logged as record {}\n",
                                       fmt::format("{}", fmt::join(report.logged(), ", ")));
    if (any && shortfalls.empty())
      session.console.out << printable("Erased on {}\n",
                                       erase_count(static_cast<std::uint64_t>(report.managers_size()), "manager"));
    if (any) session.console.out << "Backups, archives and events that were shipped or saved keep what they have\n";
  }
  for (const std::string& text : shortfalls) session.complain("Incomplete: " + text);
  return shortfalls.empty() ? kDone : kFailed;
}

EraseRequest erase_request(const EraseFlags& flags) {
  EraseRequest request;
  request.mutable_services()->Assign(flags.services.begin(), flags.services.end());
  request.mutable_stacks()->Assign(flags.stacks.begin(), flags.stacks.end());
  request.mutable_tasks()->Assign(flags.tasks.begin(), flags.tasks.end());
  request.mutable_accesses()->Assign(flags.accesses.begin(), flags.accesses.end());
  request.set_only_output(flags.only_output);
  return request;
}

// This manager cannot know whether the others have dropped these records, too.
void warn_of_unsearched_records(Session& session) {
  const Result<control::NodeStateReply> state = session.client->node_state();
  if (!state || state->log().first_index() <= 1) return;
  session.console.err << printable(
      "Note: the records before {} were dropped, and were not searched. A manager that was away or cannot write its "
      "archive still has them; \"skein info\" on each manager shows its first index\n",
      state->log().first_index());
}

int erase_as_typed(Session& session, const EraseFlags& flags) {
  const auto format = parse_format(flags.format);
  if (!format) return session.misuse(format.refusal().text);
  const bool json = *format == Format::json;
  const auto wait_ns = parse_duration(flags.wait);
  if (!wait_ns || *wait_ns < 0) return session.misuse("--wait needs a duration, such as 30s");
  if (flags.services.empty() && flags.stacks.empty() && flags.tasks.empty() && flags.accesses.empty())
    return session.misuse("name what to erase: --service, --stack, --task or --access");
  if (!flags.yes && !flags.dry_run && (json || !session.console.terminal))
    return session.misuse("this cannot be undone: add --yes to confirm, or --dry-run to see the plan");
  EraseRequest request = erase_request(flags);
  warn_of_unsearched_records(session);
  Result<EraseReport> report = session.client->plan_erasure(request);
  if (!report) return session.fail(report.refusal());
  const bool erases = std::ranges::any_of(report->services(), erases_something);
  if (!json) {
    for (const ServiceErasure& service : report->services()) print_service_erasure(session.console, service);
    if (!erases) session.console.out << "There is nothing that can be erased\n";
  }
  if (flags.dry_run && erases) report->clear_managers();
  if (flags.dry_run && erases) report->clear_nodes();
  if (flags.dry_run && erases && !json) return erasure_shortfalls(*report).empty() ? kDone : kFailed;
  if (flags.dry_run) return end_erasure(session, *report, json);
  if (erases && !flags.yes) {
    const std::string answer = lower_case(read_line(session.console, "This cannot be undone. Erase? [y/N] "));
    if (answer != "y" && answer != "yes") return session.complain("Nothing was erased");
  }
  request.set_planned_at(report->index());
  if (erases) report = session.client->erase(request);
  if (!report) return session.fail(report.refusal());
  if (Result<void> waited = wait_for_erasure(session, *wait_ns, *report); !waited) session.fail(waited.refusal());
  return end_erasure(session, *report, json);
}

}  // namespace

void add_erase_command(CLI::App& log, Session& session) {
  CLI::App* command =
      log.add_subcommand("erase", "Destroy past variables, arguments, labels, errors and output for good");
  const auto flags = std::make_shared<EraseFlags>();
  command->add_option("--service", flags->services, "Past specs and output of this service, which may be removed")
      ->allow_extra_args(false);
  command->add_option("--stack", flags->stacks, "The same for all services that this stack has or had")
      ->allow_extra_args(false);
  command->add_option("--task", flags->tasks, "The output and the error of this task")->allow_extra_args(false);
  command->add_option("--access", flags->accesses, "Logged programs and refusals about this container or other object")
      ->allow_extra_args(false);
  command->add_flag("--only-output", flags->only_output, "Leave the specs as they are");
  command->add_flag("--dry-run", flags->dry_run, "Only show what would be erased");
  command->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
  command->add_option("--wait", flags->wait, "How long to wait for the nodes (default 5m)");
  command->add_option("--format", flags->format, "Format output: table or json");
  command->callback([=, &session] { session.action = [=, &session] { return erase_as_typed(session, *flags); }; });
}

}  // namespace skein::cli
