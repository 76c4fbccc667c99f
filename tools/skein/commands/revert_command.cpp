// revert: shows the plan that the daemon makes, asks, and follows the revert (docs/user/undo.md).
#include <CLI/CLI.hpp>
#include <algorithm>
#include <istream>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>
#include <vector>

#include "events/domain/reasons.h"
#include "events/views/event_targets.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/client/restore_wait.h"
#include "tools/skein/client/service_wait.h"
#include "tools/skein/format/revert_text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/machine/ssh_client.h"
#include "tools/skein/rehearsal/rehearsed_command.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr int kRevertPlansMax = 3;  // with --yes

struct RevertFlags {
  std::optional<std::string> to, stack, service, command;
  std::string format;
  bool nodes = false, current_images = false, current_secrets = false, show_values = false;
  bool plan = false, yes = false, cancel = false, detach = false, with_data = false;
};

// All replies of one call.
struct RevertReport {
  RevertPlan plan;
  std::string id;  // empty: it has not begun
  std::vector<RevertProgress> done;
  std::optional<RevertEnded> ended;
};

Result<RevertRequest> revert_request(Session& session, const RevertFlags& flags) {
  if (flags.stack == "" || flags.service == "" || flags.command == "")
    return invalid("--stack, --service and --command need a value");
  if (!flags.to && !flags.stack && !flags.service && !flags.command)
    return invalid("say what to revert: --stack NAME, --service NAME, --command ID, or the cluster --to MOMENT");
  RevertRequest request;
  if (flags.to) {
    const Result<control::Moment> moment = state_moment(session, *flags.to);
    if (!moment) return moment.refusal();
    moment->has_index() ? request.set_to_index(moment->index()) : request.set_to_ns(moment->time_ns());
  }
  request.set_stack(flags.stack.value_or(""));
  request.set_service(flags.service.value_or(""));
  request.set_command(flags.command.value_or(""));
  request.set_nodes(flags.nodes);
  request.set_current_images(flags.current_images);
  request.set_current_secrets(flags.current_secrets);
  request.set_show_values(flags.show_values);
  request.set_with_data(flags.with_data);
  if (flags.with_data) request.set_data_to_ns(request.to_ns());  // the confirmation names the moment by its index
  return request;
}

Result<void> call_revert(Session& session, const RevertRequest& request, RevertReport& report) {
  return session.client->revert(request, [&](const RevertReply& reply) {
    report.plan.MergeFrom(reply.plan());
    if (!reply.revert_id().empty()) report.id = reply.revert_id();
    if (reply.has_ended()) report.ended = reply.ended();
    if (reply.progress().index() != 0)
      report.done.push_back(reply.progress());
    else if (reply.has_progress())
      session.console.err << capitalised(reply.progress().text()) << " ..." << std::endl;
    return true;
  });
}

void print_revert_json(Session& session, const RevertPlan& plan, const RevertReport& report) {
  Json out = revert_plan_json(plan);
  put(out, "revert", report.id);
  if (report.ended) {
    out["steps_done"] = report.ended->steps_done();
    put(out, "failure", report.ended->failure());
  }
  session.console.out << Printable::json(dump(out)) << '\n';
}

int show_revert_refusals(Session& session, const RevertPlan& plan) {
  session.console.err << "The revert is refused, and nothing was changed:\n";
  for (const std::string& refusal : plan.refusals()) session.console.err << "  " << refusal << '\n';
  return kFailed;
}

bool is_revert_confirmed(Terminal& console) {
  console.out << "Revert? [y/N] " << std::flush;
  std::string answer;
  std::getline(console.in, answer);
  if (!console.terminal) console.out << '\n';
  return lower(answer) == "y" || lower(answer) == "yes";
}

Printable undo_command_text(const RevertReport& report) {
  return printable(
      "skein revert --command {}{}", short_command_id(report.id),
      std::ranges::any_of(report.done, reasons::restores_volume) ? Printable{" --with-data"} : Printable{});
}

// With all that the plan depends on: without a scope, the command would revert the whole cluster.
std::string repetition_text(const RevertRequest& request, const RevertPlan& plan) {
  const std::string moment =
      request.data_to_ns() != 0 ? rfc3339(WallTime{request.data_to_ns()}) : std::to_string(plan.to_index());
  std::string words = "skein revert ";
  words += request.command().empty() ? "--to " + moment : "--command " + shell_quoted(request.command());
  if (!request.stack().empty()) words += " --stack " + shell_quoted(request.stack());
  if (!request.service().empty()) words += " --service " + shell_quoted(request.service());
  if (request.nodes()) words += " --nodes";
  if (request.current_images()) words += " --current-images";
  if (request.current_secrets()) words += " --current-secrets";
  if (request.with_data()) words += " --with-data";
  return words;
}

Result<void> await_reverted_data(Session& session, const RevertReport& report) {
  std::map<std::uint64_t, std::string> begun;
  for (const RevertProgress& step : report.done)
    if (reasons::restores_volume(step)) begun[step.index()] = step.name();
  if (!begun.empty()) session.console.err << "Waiting for the data to return ..." << std::endl;
  return await_restores(session, std::move(begun));
}

// Each with its last step.
std::vector<AwaitedService> reverted_services(const RevertReport& report) {
  std::vector<AwaitedService> services;
  std::map<std::string, std::size_t> places;  // in `services`
  for (const RevertProgress& step : report.done) {
    if (step.service_id().empty()) continue;
    const auto [place, is_new] = places.try_emplace(step.service_id(), services.size());
    if (is_new) services.push_back({step.service_id(), step.name()});
    services[place->second].index = step.index();
  }
  return services;
}

int show_revert_failure(Session& session, const std::string& repetition, const RevertReport& report) {
  Terminal& console = session.console;
  console.err << printable("The revert has stopped: {}\n", report.ended->failure());
  if (report.ended->steps_done() == 0) return session.complain("Nothing was changed.");
  for (const RevertProgress& step : report.done) console.err << printable("  done: {}\n", step.text());
  if (report.plan.with_data() && std::ranges::none_of(report.done, reasons::restores_volume))
    console.err << "WARNING: no volume was restored. Services that have their old spec start with the present data.\n";
  return session.complain(
      printable("To do the rest: {}\nTo undo what was done: {}", repetition, undo_command_text(report)));
}

// nullopt: the plan is outdated, nothing was changed, and `may_plan_again` is set.
std::optional<int> carry_out_revert(Session& session, const RevertFlags& flags, RevertRequest request,
                                    const RevertPlan& plan, bool may_plan_again) {
  const bool json = flags.format == "json";
  request.set_confirmed(plan.digest());
  RevertReport report;
  const Result<void> called = call_revert(session, request, report);
  if (may_plan_again && !called && called.refusal().code == Errc::out_of_sequence && report.id.empty())
    return std::nullopt;
  const bool has_all_steps = report.ended && report.ended->failure().empty();
  const Result<void> restored = has_all_steps ? await_reverted_data(session, report) : Result<void>{};
  if (!restored) report.ended->set_failure(restored.refusal().text);
  if (json) print_revert_json(session, report.id.empty() && !report.plan.digest().empty() ? report.plan : plan, report);
  if (!report.plan.refusals().empty()) return show_revert_refusals(session, report.plan);
  if (!report.ended) {
    if (!called) session.fail(called.refusal());
    if (report.id.empty()) return kFailed;
    return session.complain(
        printable("The revert {} goes on; its end is shown by: skein log tail --filter 'type=Revert*'",
                  short_command_id(report.id)));
  }
  if (!restored)
    return session.complain(printable("{}\nThe specs are reverted. To undo that: {}\nTo try again: {}",
                                      restored.refusal().text, undo_command_text(report),
                                      repetition_text(request, plan)));
  if (!report.ended->failure().empty()) return show_revert_failure(session, repetition_text(request, plan), report);
  if (!json)
    session.console.out << printable("Reverted in {} step{}. To undo this: {}\n", plan.steps(),
                                     plan.steps() == 1 ? "" : "s", undo_command_text(report))
                        << std::flush;
  return flags.detach ? kDone : converge(session, reverted_services(report), json);
}

int cancel_revert(Session& session) {
  Command command;
  command.mutable_cancel_revert();
  if (const auto done = session.client->submit(std::move(command)); !done) return session.fail(done.refusal());
  session.console.out << "The revert was cancelled. The steps that it has done stay.\n";
  return kDone;
}

// Fixes the moment in `request`, so that a further plan has the same one.
std::optional<int> plan_and_revert(Session& session, const RevertFlags& flags, RevertRequest& request,
                                   bool may_plan_again) {
  const bool json = flags.format == "json";
  RevertReport planned;
  if (const Result<void> called = call_revert(session, request, planned); !called)
    return session.refuse(called.refusal());
  const RevertPlan& plan = planned.plan;
  if (request.with_data() && !plan.with_data())
    return session.complain("--with-data needs a newer version of skein on this manager; nothing was changed");
  const bool goes_on = !flags.plan && plan.refusals().empty() && plan.steps() > 0;
  if (!json) print_revert_plan(session.console, request, plan);
  if (json && !goes_on) print_revert_json(session, plan, {});
  if (!plan.refusals().empty()) return show_revert_refusals(session, plan);
  if (!goes_on) return kDone;
  if (!flags.yes && !is_revert_confirmed(session.console))
    return session.complain("Nothing was changed. With --yes, it does not ask.");
  if (request.command().empty()) request.set_to_index(plan.to_index());
  return carry_out_revert(session, flags, request, plan, may_plan_again);
}

int run_revert(Session& session, const RevertFlags& flags) {
  if (!session.console.environment(kRehearsalVariable).empty())
    return session.complain("a rehearsal has no history to revert to; \"skein revert --plan\" shows what would change");
  if (flags.cancel) return cancel_revert(session);
  const bool json = flags.format == "json";
  if (!json && !flags.format.empty() && flags.format != "table")
    return session.misuse("--format must be table or json");
  if (json && !flags.plan && !flags.yes) return session.misuse("--format json needs --plan or --yes");
  Result<RevertRequest> request = revert_request(session, flags);
  if (!request) return session.refuse(request.refusal());
  // A plan also depends on the tasks that run, so it can be outdated although nobody has changed a spec.
  for (int plans = 1;; ++plans) {
    if (const std::optional<int> code = plan_and_revert(session, flags, *request, flags.yes && plans < kRevertPlansMax))
      return *code;
    session.console.err << "The cluster has changed meanwhile; planning again.\n";
  }
}

}  // namespace

void add_revert_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("revert", "Return a stack, a service or the cluster to an earlier moment");
  const auto flags = std::make_shared<RevertFlags>();
  add_text_option(*command, "--to", flags->to, "An index, a time or a tag (default: before the last changes)");
  add_text_option(*command, "--stack", flags->stack, "Only this stack");
  add_text_option(*command, "--service", flags->service, "Only this service");
  add_text_option(*command, "--command", flags->command, "Undo one command or revert, by its id");
  command->add_flag("--nodes", flags->nodes, "Also revert labels and availability of nodes");
  command->add_flag("--with-data", flags->with_data,
                    "Also return volumes of the driver skein to snapshots; later writes are discarded");
  command->add_flag("--current-images", flags->current_images, "Use what the names of images mean at present");
  command->add_flag("--current-secrets", flags->current_secrets, "Keep the present content of secrets and configs");
  command->add_flag("--show-values", flags->show_values, "Show variables and arguments in the plan");
  CLI::Option* plan = command->add_flag("--plan", flags->plan, "Only show the plan");
  command->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation")->excludes(plan);
  command->add_flag("-d,--detach", flags->detach, "Exit without waiting for the services to converge");
  command->add_option("--format", flags->format, "Format output: table or json");
  CLI::Option* cancel = command->add_flag("--cancel", flags->cancel, "End the revert that is under way");
  for (const char* other : {"--to", "--stack", "--service", "--command", "--nodes", "--plan", "--with-data"})
    cancel->excludes(other);
  command->callback([=, &session] { session.action = [=, &session] { return run_revert(session, *flags); }; });
}

}  // namespace skein::cli
